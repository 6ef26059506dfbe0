"""The basics with an old version of hashicorp/raft: two of its servers and one of Proa."""
import phases
from cluster import ELECTIONS_MAX, wait_for

COMMITS_PER_LEADER = 200
ELECTIONS_WITHOUT_PRE_VOTE = 2


def all_basics(cluster, rows):
    for kind in ("cpp", "go"):
        done = cluster.commit_through(kind, COMMITS_PER_LEADER)
        rows.append((f"commits led by a {kind} server", done, COMMITS_PER_LEADER))
    for _ in range(ELECTIONS_WITHOUT_PRE_VOTE):
        win_with_an_old_vote(cluster)
    rows.append(("elections that Proa won with the vote of an old server",
                 ELECTIONS_WITHOUT_PRE_VOTE, ELECTIONS_WITHOUT_PRE_VOTE))
    phases.phase_installs(cluster, rows, wanted=1)
    phases.phase_transfers(cluster, rows, wanted=1, loads=(False,))


def win_with_an_old_vote(cluster):
    """Of three servers one is down, and the Proa server has a newer log than the Go server that is
    left. So only the Proa server can win, and it needs a vote for which pre-vote is unknown."""
    for _ in range(ELECTIONS_MAX):
        proa = cluster.make_leader("cpp")
        down, voter = cluster.of_kind("go")
        before = wait_for("the leader's status", proa.status)["last"]
        for peer in (down, voter):
            cluster.collect(peer)
            peer.kill()
        cluster.load(proa, 20, 20)  # until it notices that no majority is left
        has_newer_log = wait_for("its status", proa.status)["last"] > before
        cluster.restart(voter)
        # An append that waited for the connection can still reach the voter, which may then win.
        if has_newer_log and cluster.wait_leader() is proa:
            break
        cluster.restart(down)
    wait_for("writes with the vote of an old server",
             lambda: cluster.leader() is proa and cluster.load(proa, 5) == 5)
    cluster.restart(down)
