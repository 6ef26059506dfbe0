#!/usr/bin/env python3
"""`proa verify`, and a server whose data differs from that of the others."""

import json
import shutil

from harness import FAILED, OK, ProgramTest, main, until_answered


class Verify(ProgramTest):
    def results(self, cluster, code):
        done = cluster.change("verify", "--json")
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return {server["name"]: server["result"] for server in json.loads(done.stdout)["servers"]}

    def snapshot_with(self, cluster, name, value):
        """The folder of a new snapshot of this server, in which the key has that value."""
        client = cluster.client(name)
        until_answered(client, "SET", "k", value)
        self.assertEqual(until_answered(client, "GET", "k"), value)
        self.assertEqual(client("SAVE"), "OK")
        folders = (cluster.member(name).data / "snapshots").iterdir()
        return max(folders, key=lambda path: path.stat().st_mtime_ns)

    def test_a_server_with_a_wrong_value_is_named_and_gets_the_data_of_the_majority(self):
        cluster = self.cluster()
        cluster.start_all()
        older = self.snapshot_with(cluster, "n3", "old")
        self.assertEqual(set(self.results(cluster, OK).values()), {"agrees"})
        newer = self.snapshot_with(cluster, "n3", "new")
        cluster.stop("n3")
        shutil.copy(older / "state.bin", newer / "state.bin")
        meta, wrong = (json.loads((folder / "meta.json").read_text()) for folder in (newer, older))
        del meta["ProaMetaCRC"]
        (newer / "meta.json").write_text(json.dumps(meta | {key: wrong[key] for key in ("CRC", "Size")}))
        server = cluster.start("n3")
        server.wait_line("ready")

        self.assertEqual(self.results(cluster, FAILED), {"n1": "agrees", "n2": "agrees", "n3": "differs"})
        server.wait_line("has diverged")
        server.wait_line("the repair of this server is complete")
        self.assertEqual(until_answered(cluster.client("n3"), "GET", "k"), "new")
        self.assertEqual(set(self.results(cluster, OK).values()), {"agrees"})


if __name__ == "__main__":
    main()
