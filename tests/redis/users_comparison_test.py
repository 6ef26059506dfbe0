#!/usr/bin/env python3
"""Random rules of ACL SETUSER give the same users and the same rights in Redis and in Proa.

    users_comparison_test.py BUILD/bin [SEEDS]

Needs the module redis (requirements.txt) and Redis 8.8, which tools/setup installs.
"""

import hashlib
import pathlib
import random
import re
import sys
import unittest

import redis
from redis_cluster import PEERS, Cluster, reference_server

BIN = pathlib.Path(sys.argv.pop(1)) if len(sys.argv) > 1 else pathlib.Path("build/dev/bin")
SEEDS = int(sys.argv.pop(1)) if len(sys.argv) > 1 else 60

NAMES = ["a", "a1", "ab", "b1", "c", ""]  # of keys and channels
BY_OPTIONS = ["set", "bitfield", "delex", "sort", "georadius"]  # their options choose keys or rights
PATTERNS = ["a*", "a?", "[ab]1", "b*", "c", "?*"]
WORDS = ("on off nopass resetpass reset clearselectors skip-sanitize-payload sanitize-payload >p >q <p "
         f"#{hashlib.sha256(b'q').hexdigest()} !{hashlib.sha256(b'q').hexdigest()}").split()
SELECTOR_WORDS = ("allkeys ~* resetkeys allchannels &* resetchannels "
                  "allcommands NoCommands +@all +@all -@all").split()
ODD = ("x + +nosuch -@nosuch %X~a %~a %RR~a #12 +get| +config|nosuch +config|get|x "
       "-select|0 +select|0 +GET|a (on) ()").split()


def raw_client(**address):
    client = redis.Redis(protocol=2, decode_responses=True, **address)
    client.response_callbacks.clear()
    return client


def ask(client, commands):
    """Errors as texts, without the rule: Proa does not show one that may be a password."""
    pipeline = client.pipeline(transaction=False)
    for command in commands:
        pipeline.execute_command(*command)
    return [re.sub(r"^.*caused error: |modifier '([<>#!].*?|\(redacted\))':", "", str(reply))
            if isinstance(reply, Exception) else reply
            for reply in pipeline.execute(raise_on_error=False)]


def as_map(flat):
    return dict(zip(flat[::2], flat[1::2], strict=True))


def arguments_by_command(client):
    found = {}
    left = list(as_map(client.execute_command("COMMAND", "DOCS")).items())
    while left:
        name, docs = left.pop()
        docs = as_map(docs)
        found[name] = None if "subcommands" in docs else docs.get("arguments", [])
        left += as_map(docs.get("subcommands", [])).items()
    return found


def random_arguments(rng, parts):
    """Each list has two elements and each number is 2, so counts of keys are right."""
    words = []
    for part in map(as_map, parts):
        flags = part.get("flags", [])
        if "optional" in flags and rng.random() < 0.5 and part["type"] != "key":
            continue
        words += [part["token"]] if "token" in part else []
        for _ in range(2 if "multiple" in flags else 1):
            match part["type"]:
                case "oneof":
                    words += random_arguments(rng, [rng.choice(part["arguments"])])
                case "block":
                    words += random_arguments(rng, part["arguments"])
                case "pure-token":
                    pass
                case "key" | "string" | "pattern":
                    words.append(rng.choice(NAMES + PATTERNS * (part["type"] == "pattern")))
                case _:
                    words.append("2")
    return words


class Users(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cluster = Cluster(BIN)
        cls.addClassCleanup(cluster.stop)
        cls.redis = raw_client(unix_socket_path=cls.enterClassContext(reference_server()))
        cls.proa = raw_client(port=cluster.client_ports[(cluster.leader() + 1) % 3])
        known = arguments_by_command(cls.redis)
        own = arguments_by_command(cls.proa)
        cls.arguments = {name: own[name] for name in sorted(own.keys() & known.keys())}
        cls.categories = cls.redis.execute_command("ACL", "CAT")

    def compare(self, commands):
        commands = [("ACL", *command) for command in commands]
        replies = (ask(client, commands) for client in (self.redis, self.proa))
        for command, expected, got in zip(commands, *replies, strict=True):
            if "option of SORT denied" in str(got) and expected == "OK":
                continue  # Redis refuses it only when it runs
            self.assertEqual(expected, got, command)

    def selector_rule(self, rng):
        return rng.choice([
            rng.choice(SELECTOR_WORDS),
            rng.choice(["~", "~", "%R~", "%W~", "%rw~"]) + rng.choice(PATTERNS),
            "&" + rng.choice(PATTERNS),
            rng.choice("+-") + rng.choice(list(self.arguments)),
            rng.choice("++-") + "@" + rng.choice(self.categories)])

    def rules(self, rng):
        rules = []
        for _ in range(rng.randrange(6)):
            kind = rng.random()
            if kind < 0.15:
                selector = f"({' '.join(self.selector_rule(rng) for _ in range(rng.randrange(6)))})"
                rules += rng.choice([[selector], selector.split()])
            else:
                rules.append(self.selector_rule(rng) if kind < 0.85 else rng.choice(WORDS))
        return rules if rng.random() < 0.9 else [rng.choice(ODD)]

    def dry_runs(self, rng, names):
        return [("DRYRUN", "u", *name.split("|"), *random_arguments(rng, self.arguments[name]))
                for name in names if self.arguments[name] is not None]

    def test_categories_have_the_same_commands(self):
        self.assertEqual(self.categories, self.proa.execute_command("ACL", "CAT"))
        for category in self.categories:
            expected, got = (self.arguments.keys() & set(client.execute_command("ACL", "CAT", category))
                             for client in (self.redis, self.proa))
            self.assertEqual(expected, got, category)

    def test_commands_of_scripts_and_users_have_the_flags_of_redis(self):
        families = ("acl", "eval", "fcall", "function", "script")
        names = [name for name in self.arguments if name.startswith(families)]
        expected, got = ([info[:7] for info in client.execute_command("COMMAND", "INFO", *names)]
                         for client in (self.redis, self.proa))
        self.assertEqual(expected, got)

    def test_each_command_needs_the_same_rights_for_keys_and_channels(self):
        rng = random.Random(1)
        for rules in ("%R~?*", "%W~?*", "~a* %R~b* %W~c &a*"):
            self.compare([("SETUSER", "u", "reset", "+@all", *rules.split())])
            self.compare(self.dry_runs(rng, [*self.arguments, *BY_OPTIONS * 25]))

    def test_random_rules_give_the_same_users_and_rights(self):
        for seed in range(SEEDS):
            rng = random.Random(seed)
            with self.subTest(seed=seed):
                changes = [("SETUSER", "u", *self.rules(rng)) for _ in range(3)]
                self.compare([("DELUSER", "u"), ("SETUSER", "u"), *changes, ("LIST",), ("GETUSER", "u"),
                              *self.dry_runs(rng, rng.sample(list(self.arguments), 20))])

    def test_other_subcommands_and_wrong_arguments(self):
        self.compare(line.split() for line in (
            "WHOAMI; CAT nosuch; CAT a b; GENPASS 0; GENPASS 4097; GENPASS x; GENPASS 1 2; LOG x; LOG -1;"
            "LOG 1 2; LOG RESET; DELUSER default; DELUSER absent; GETUSER absent; GETUSER default;"
            "DRYRUN absent get a; DRYRUN default nosuch; DRYRUN default get; DRYRUN default config foo;"
            "SETUSER v (+get; FOO").split(";"))


if __name__ == "__main__":
    if not (PEERS / "redis-server").exists():
        print("SKIPPED: tools/setup has not installed Redis 8.8")
        sys.exit(77)
    unittest.main(verbosity=2)
