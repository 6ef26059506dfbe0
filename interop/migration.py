"""Moves a cluster from hashicorp/raft to Proa and back, one server at a time, under load."""
from cluster import Load, wait_for

CHANGES_PER_LEADER = 5
SNAPSHOTS_PER_KIND = 1


def change(cluster, changes, command):
    """Has the leader change the configuration. `changes` counts by the kind of the leader."""
    def done():
        leader = cluster.wait_leader()
        answer = leader.ask(command)
        if not answer or not answer["ok"]:
            return False
        changes[leader.kind] += 1
        return True
    wait_for(command, done)


def replace(cluster, changes, old, kind):
    """Adds a server of this kind, waits until it has caught up, and removes the old server."""
    leader = cluster.wait_leader()
    leader.ask("snapshot")  # so the new server needs it, because the leader compacts its log
    new = cluster.add_peer(kind)
    new.start("", cluster.extra)
    wait_for(f"{new.name} to answer", new.status)
    change(cluster, changes, f"add_nonvoter {new.name} {new.address}")
    reached = wait_for("the leader's status", lambda: cluster.wait_leader().status())["commit"]
    wait_for(f"{new.name} to catch up",
             lambda: (new.status() or {}).get("applied", 0) >= reached)
    change(cluster, changes, f"add_voter {new.name} {new.address}")
    change(cluster, changes, f"remove {old.name}")
    cluster.collect(new)
    cluster.peers = [peer for peer in cluster.peers if peer is not old]
    old.kill()


def there_and_back(cluster, rows):
    changes = {"go": 0, "cpp": 0}
    with Load(cluster, 50, 8) as load:
        for kind in ("cpp", "go"):
            while any(peer.kind != kind for peer in cluster.peers):
                leader = cluster.wait_leader()
                others = [peer for peer in cluster.peers if peer.kind != kind]
                replace(cluster, changes, min(others, key=lambda peer: peer is leader), kind)
                load.wait_for_writes()
    for kind in ("go", "cpp"):
        rows.append((f"changes of members by a {kind} leader", changes[kind], CHANGES_PER_LEADER))
        rows.append((f"{kind} servers that joined with a leader's snapshot",
                     cluster.installs[kind], SNAPSHOTS_PER_KIND))
