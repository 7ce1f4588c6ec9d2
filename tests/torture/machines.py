"""The production profile on machines, with a supervisor like that of Compose."""

import itertools
import os
import threading
import time

from deployment import FOUNDERS, Cluster
from machine import Controls, Machine
from networks import create_network

# The manual says to give an empty disk to a node that cannot start.
EXITS_BEFORE_WIPE = 3


class Machines(Cluster):
    idle_seconds = 0  # A fault can break a connection without closing it.

    def __init__(self, binaries, report):
        """`report` is told of each exit that no fault explains."""
        create_network()
        self.report = report
        self.clients_controls = Controls.open(os.environ["FAULT_CONTROLS"])
        self.serials = itertools.count(1)
        self.numbers = itertools.count(1)
        # A scenario and an operation can change the list of nodes concurrently.
        self.nodes_lock = threading.Lock()
        super().__init__(binaries)
        os.chdir(self.directory)  # The clients dump their cores here.
        for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS"):
            os.environ[name] += f" log_path={self.directory}/sanitizer"
        threading.Thread(target=self.supervise, daemon=True).start()

    def new_machine(self, number):
        machine = Machine(self, number, next(self.serials))
        self.certify(machine)
        return machine

    def add_node(self):
        new = self.new_machine(next(self.numbers))
        with self.nodes_lock:
            self.nodes = [*self.nodes, new]
        return new

    def substitute(self, old):
        """Returns a new machine that takes the place of `old`. It is not started."""
        new = self.new_machine(old.number)
        new.joins = True
        with self.nodes_lock:
            self.nodes = [new if node is old else node for node in self.nodes]
        return new

    def first_cell(self):
        return self.nodes[:FOUNDERS]

    def second_cell(self):
        return self.nodes[FOUNDERS:]

    def discard_second_cell(self):
        with self.nodes_lock:
            gone, self.nodes = self.second_cell(), self.first_cell()
        for machine in gone:
            machine.discard()

    def restore(self, *flags):
        """Replaces the cluster with one from a backup."""
        for machine in self.nodes:
            machine.kill()
        self.discard_second_cell()
        for machine in self.nodes:
            machine.wipe()
            machine.joins = False
            machine.flags = ("--restore", *flags)
            machine.start()

    def cut(self, one, other):
        one.block(other)
        other.block(one)

    def isolate(self, machine):
        for other in self.nodes:
            if other is not machine:
                self.cut(machine, other)

    def heal(self):
        for machine in self.nodes:
            machine.unblock()

    def advance_all_clocks(self, seconds):
        for controls in (self.clients_controls, *(n.controls for n in self.nodes)):
            controls.suspended_ns += seconds * 10**9

    def supervise(self):
        while True:
            time.sleep(0.2)
            for machine in self.nodes:
                if machine.lock.acquire(blocking=False):
                    self.restart_if_exited(machine)
                    machine.lock.release()

    def restart_if_exited(self, machine):
        code = machine.process and machine.process.poll()
        if code is None:
            return
        machine.note_exit(code)
        machine.exits += 1
        if machine.may_exit and machine.exits >= EXITS_BEFORE_WIPE:
            machine.wipe()
        machine.start()
