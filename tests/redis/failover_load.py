"""Job queues and locks use three servers at once, while the leader is killed again and again.

The first argument of each program is the list of the Sentinels' ports, with commas. Programs get and print
lines:

    QUEUE-PROGRAM PORTS produce     gets "QUEUE NUMBER"; prints "acknowledged NUMBER" or "failed NUMBER"
    QUEUE-PROGRAM PORTS work QUEUE  prints "done NUMBER"
    QUEUE-PROGRAM PORTS held QUEUE  prints "held NUMBER" for each job that the library will still deliver
    LOCK-PROGRAM PORTS              gets a lock's name; prints "holds", "refused" or "failed". After "holds"
                                    it waits for a line, and prints "released" or "failed"
"""

import collections
import contextlib
import dataclasses
import os
import queue
import random
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterable
from typing import NamedTuple

from failing_servers import Servers
from runtimes import Command, Missing, Runtimes

QUEUES: dict[str, Callable[[Runtimes], Command]] = {
    "BullMQ": lambda runtimes: runtimes.node("bullmq_jobs.mjs"),
    "asynq": lambda runtimes: runtimes.go("asynq_jobs"),
    "Celery": lambda runtimes: runtimes.python("celery_jobs.py"),
    "Sidekiq": lambda runtimes: runtimes.ruby("sidekiq_jobs.rb", "sidekiq"),
}
LOCKS: dict[str, Callable[[Runtimes], Command]] = {
    "Redisson": lambda runtimes: runtimes.java("RedissonLock.java"),
    "redis-py": lambda runtimes: runtimes.python("redis_py_lock.py"),
}

# Even jobs go to a queue whose worker runs during the kills. Odd jobs wait in a queue until all kills are
# over, so only the servers can lose them.
WORKED, WAITING = "worked", "waiting"

WAIT_S = 180  # limit for each wait
TICK_S = 0.5
LAST_JOBS_S = 5  # a worker has so long to report a job that is in no queue any more
CUT_S = 0.5
OPEN_JOBS = 4  # numbers that a busy producer has not answered
JOBS_BEFORE_KILL = range(30, 60)
ATTEMPTS_PER_LOCK = 6  # then the name changes: a lock stays taken if the reply to its taking was lost
LINES_SHOWN = 25

type Reader = Callable[[Program, list[str]], None]


class Program:
    """A running program. Programs.read_line calls `reader` with the words of each of its lines."""

    def __init__(self, command: Command, reader: Reader, lines: queue.Queue[tuple[Program, str]]) -> None:
        self.command, self.reader = command, reader
        self.last_lines: collections.deque[str] = collections.deque(maxlen=LINES_SHOWN)
        self.has_ended = False  # and all its lines are read
        self.process = subprocess.Popen(command, text=True, errors="replace", process_group=0,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        stderr=subprocess.STDOUT)
        threading.Thread(target=self._read, args=(lines,), daemon=True).start()

    def _read(self, lines: queue.Queue[tuple[Program, str]]) -> None:
        assert self.process.stdout is not None
        with self.process.stdout:
            for line in self.process.stdout:
                lines.put((self, line))
        lines.put((self, ""))

    def send(self, *words: object) -> None:
        assert self.process.stdin is not None
        with contextlib.suppress(BrokenPipeError):  # Programs.read_line reports the end
            os.write(self.process.stdin.fileno(), f"{' '.join(map(str, words))}\n".encode())

    def kill(self) -> None:
        assert self.process.stdin is not None
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)  # Celery forks
        self.process.wait()
        self.process.stdin.close()

    def __str__(self) -> str:
        return f"--- {' '.join(map(str, self.command))}\n{''.join(self.last_lines)}"


class Programs:
    def __init__(self, sentinels: Iterable[int]) -> None:
        self.ports = ",".join(map(str, sentinels))
        self.started: list[Program] = []
        self._lines: queue.Queue[tuple[Program, str]] = queue.Queue()

    def start(self, command: Command, reader: Reader, *words: str) -> Program:
        self.started.append(Program([*command, self.ports, *words], reader, self._lines))
        return self.started[-1]

    def read_line(self) -> None:
        """Waits for one tick at most. Only a worker may end, and a program that has listed jobs."""
        with contextlib.suppress(queue.Empty):
            program, line = self._lines.get(timeout=TICK_S)
            program.last_lines.append(line)
            program.has_ended = not line
            program.reader(program, line.split())
            if line or "work" in program.command:
                return
            if program.process.wait(WAIT_S) != 0 or "held" not in program.command:
                raise AssertionError(f"a program ended with status {program.process.returncode}:\n{program}")

    def close(self) -> None:
        for program in self.started:
            program.kill()


class JobCounts(NamedTuple):
    acknowledged: int
    lost_waiting: int  # acknowledged, and neither done nor held; of the queue without a worker
    lost_worked: int  # of the other queue
    held: int  # not done yet, but kept by the library for a later delivery
    doubled: int
    worker_exits: int


class Jobs:
    """The producer and the workers of one library."""

    def __init__(self, command: Command, programs: Programs) -> None:
        self.command, self.programs = command, programs
        self.added = self.answered = self.worker_exits = 0
        self.is_busy = False  # the producer gets a new number for each answer
        self.acknowledged: set[int] = set()
        self.done: collections.Counter[int] = collections.Counter()
        self.newest_worked = -1
        self.held: set[int] = set()
        self.producer = programs.start(command, self.read, "produce")
        self.start("work", WORKED)

    def start(self, role: str, name: str) -> Program:
        return self.programs.start(self.command, self.read, role, name)

    def add(self, open_max: int) -> None:
        while self.added - self.answered < open_max:
            self.producer.send((WORKED, WAITING)[self.added % 2], self.added)
            self.added += 1

    def read(self, program: Program, words: list[str]) -> None:
        match words:
            case [] if program.has_ended and "work" in program.command:  # as a supervisor would
                self.worker_exits += 1
                self.start("work", str(program.command[-1]))
            case ["acknowledged" | "failed" as answer, number, *_] if number.isdecimal():
                self.answered += 1
                if answer == "acknowledged":
                    self.acknowledged.add(int(number))
                if self.is_busy:
                    self.add(OPEN_JOBS)
            case ["done", number]:
                self.done[int(number)] += 1
                if int(number) % 2 == 0:
                    self.newest_worked = max(self.newest_worked, int(number))
            case ["held", number]:
                self.held.add(int(number))

    def has_done_last_job(self) -> bool:
        """Of the queue that had no worker."""
        return self.answered == self.added and max(n for n in self.acknowledged if n % 2) in self.done

    def undone(self) -> set[int]:
        return self.acknowledged - self.done.keys()

    def counts(self) -> JobCounts:
        lost = collections.Counter(number % 2 for number in self.undone() - self.held)
        return JobCounts(len(self.acknowledged), lost[1], lost[0], len(self.undone() & self.held),
                         sum(times > 1 for times in self.done.values()), self.worker_exits)


class LockCounts(NamedTuple):
    taken: int
    kept: int  # through a kill, and then tried by the other process
    held_twice: int


class Lock:
    """Two processes of one library. A process holds a lock from its line "holds" until it is told to
    release it, so the check relies on no server and no clock."""

    def __init__(self, name: str, command: Command, programs: Programs) -> None:
        self.name = name
        self.attempts = self.taken = self.kept = self.held_twice = 0
        self.wants: dict[Program, str] = {}
        self.newest_taken: dict[Program, int] = {}  # the number of that attempt
        self.attempt_of: dict[Program, int] = {}
        self.keeps = False  # the next process that takes a lock becomes the holder
        self.holder: Program | None = None
        self.first_test: int | None = 0  # the first attempt after the failover; None before it
        self.resting: list[Program] = []  # they have taken a lock since then
        for _ in range(2):
            program = programs.start(command, self.read)
            self.newest_taken[program] = -1
            self.attempt(program)

    def begin(self) -> None:
        self.first_test = None
        while self.resting:
            self.attempt(self.resting.pop())

    def attempt(self, program: Program) -> None:
        if not self.holder and self.first_test is not None and self.newest_taken[program] >= self.first_test:
            self.resting.append(program)
            return
        self.wants[program] = (self.wants[self.holder] if self.holder
                               else f"{self.name}:{self.attempts // ATTEMPTS_PER_LOCK}")
        self.attempt_of[program] = self.attempts
        self.attempts += 1
        program.send(self.wants[program])

    def test_holder(self) -> None:
        """The holder releases its lock after the other process has tried it once more."""
        self.keeps = False
        self.first_test = self.attempts

    def read(self, program: Program, words: list[str]) -> None:
        match words:
            case ["holds"]:
                self.taken += 1
                self.newest_taken[program] = self.attempt_of[program]
                if self.holder and self.wants[self.holder] == self.wants[program]:
                    self.held_twice += 1
                    self.release_holder()
                if self.keeps and not self.holder:
                    self.holder = program
                else:
                    program.send("release")
            case ["refused"]:
                if (self.holder and self.wants[self.holder] == self.wants[program]
                        and self.first_test is not None and self.attempt_of[program] >= self.first_test):
                    self.release_holder()
                self.attempt(program)
            case ["released"] | ["failed", *_]:
                self.attempt(program)

    def release_holder(self) -> None:
        assert self.holder is not None
        self.holder.send("release")
        self.kept += 1
        self.keeps, self.holder = False, None

    def counts(self) -> LockCounts:
        return LockCounts(self.taken, self.kept, self.held_twice)


@dataclasses.dataclass
class Counts:
    jobs: dict[str, JobCounts] = dataclasses.field(default_factory=dict)
    locks: dict[str, LockCounts] = dataclasses.field(default_factory=dict)
    skipped: dict[str, str] = dataclasses.field(default_factory=dict)  # why
    elections: int = 0
    late_elections: int = 0  # of these, while the waiting jobs had a worker; a busy machine may have some


class Load:
    def __init__(self, servers: Servers, programs: Programs, commands: dict[str, Command]) -> None:
        self.servers, self.programs = servers, programs
        self.queues = {name: Jobs(commands[name], programs) for name in QUEUES if name in commands}
        self.locks = {name: Lock(name, commands[name], programs) for name in LOCKS if name in commands}

    def wait_for(self, what: str, late: Callable[[], list[str]],
                 tick: Callable[[], None] = lambda: None) -> None:
        """`late` names the libraries that are not that far yet."""
        began = ticked = time.monotonic()
        while late():
            if time.monotonic() > began + WAIT_S:
                raise AssertionError(f"waited {WAIT_S} s until {what}, for {', '.join(late())}:\n"
                                     + "\n".join(map(str, self.programs.started)))
            if time.monotonic() >= ticked:
                ticked = time.monotonic() + TICK_S
                tick()
            self.programs.read_line()

    def run_for(self, seconds: float, ends_early: Callable[[], bool] = lambda: False) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end and not ends_early():
            self.programs.read_line()

    def wait_for_all_programs(self) -> None:
        first = {name: jobs.added for name, jobs in self.queues.items()}

        def late() -> list[str]:
            return [name for name, jobs in self.queues.items() if jobs.newest_worked < first[name]]

        def add() -> None:
            for name in late():
                self.queues[name].add(2)

        self.wait_for("the workers do a new job", late, add)
        self.wait_for("both processes take a lock",
                      lambda: [name for name, lock in self.locks.items() if len(lock.resting) < 2])

    def keep_locks(self) -> None:
        for lock in self.locks.values():
            lock.keeps = True

    def fail_over(self, jobs_before: int, while_held: bool) -> None:
        """Without `while_held`, the kill meets locks that are being taken and released. With
        relays, the locks that are held through the kill are those taken during the cut."""
        self.servers.find_leader()
        for lock in self.locks.values():
            lock.begin()
        if while_held and not self.servers.relays:
            self.keep_locks()
            self.wait_for("a process holds a lock",
                          lambda: [name for name, lock in self.locks.items() if not lock.holder])
        goals = {name: len(jobs.acknowledged) + jobs_before for name, jobs in self.queues.items()}
        for jobs in self.queues.values():
            jobs.is_busy = True
            jobs.add(OPEN_JOBS)
        self.wait_for("jobs are acknowledged", lambda: [
            name for name, jobs in self.queues.items() if len(jobs.acknowledged) < goals[name]])
        if self.servers.relays:
            self.servers.cut_lines()
            self.run_for(CUT_S / 2)
            self.keep_locks()
            self.run_for(CUT_S / 2)
        self.servers.kill_leader()
        self.servers.connect_lines()
        for jobs in self.queues.values():
            jobs.is_busy = False
        self.servers.restart()
        for lock in self.locks.values():
            lock.test_holder()
        self.wait_for_all_programs()

    def finish_jobs(self) -> None:
        for jobs in self.queues.values():
            jobs.start("work", WAITING)
            jobs.add(jobs.added - jobs.answered + 2)
        self.wait_for("the last waiting job is done",
                      lambda: [name for name, jobs in self.queues.items() if not jobs.has_done_last_job()])
        readers = [(name, jobs.start("held", (WORKED, WAITING)[parity])) for name, jobs in self.queues.items()
                   for parity in {0} | {number % 2 for number in jobs.undone()}]
        self.wait_for("the held jobs are listed",
                      lambda: [name for name, reader in readers if not reader.has_ended])
        self.run_for(LAST_JOBS_S, lambda: not any(jobs.undone() for jobs in self.queues.values()))


def run_load(servers: Servers, runtimes: Runtimes, kills: int,
             names: Iterable[str] = (*QUEUES, *LOCKS)) -> Counts:
    """Starts and ends the servers. If they have relays, their lines are cut for CUT_S before each kill."""
    counts, commands = Counts(), {}
    for name in names:
        try:
            commands[name] = (QUEUES | LOCKS)[name](runtimes)
        except Missing as missing:
            counts.skipped[name] = str(missing)
    draw = random.Random(1)
    with contextlib.closing(servers), contextlib.closing(Programs(servers.sentinels)) as programs:
        servers.start()
        first_term = servers.term()
        load = Load(servers, programs, commands)
        load.wait_for_all_programs()
        for kill in range(kills):
            load.fail_over(draw.choice(JOBS_BEFORE_KILL), while_held=kill % 2 == 0)
        term_after_kills = servers.term()
        load.finish_jobs()
        last_term = servers.term()
    counts.elections, counts.late_elections = last_term - first_term, last_term - term_after_kills
    counts.jobs = {name: jobs.counts() for name, jobs in load.queues.items()}
    counts.locks = {name: lock.counts() for name, lock in load.locks.items()}
    return counts
