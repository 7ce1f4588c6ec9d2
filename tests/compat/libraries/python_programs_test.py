"""Python programs that share a producer, fork, exit or get a signal."""

import asyncio
import collections
import concurrent.futures
import contextlib
import logging
import os
import subprocess
import sys
import textwrap
import threading
import unittest
from unittest import mock

from drivers import DriverTest, environment_of
from toolchain import TOOLS, TOP

sys.path.insert(0, str(TOOLS / "python"))
sys.path.insert(0, str(TOP / "client/python/src"))

import trireme
import trireme.aio

TOO_LARGE = bytes(1_100_000)
LOST = 120
PRELUDE = """
import asyncio, atexit, gc, logging, multiprocessing, os, signal, sys, threading
STREAM = sys.argv[1]
def producer(stream=STREAM):
    import trireme
    return trireme.Client().producer(stream)
def put(to, data, count=100):
    for _ in range(count):
        to.put(data)
def in_child(work):
    if not (child := os.fork()):
        signal.alarm(60)
        work()
        sys.exit()
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
"""


def fails(call):
    try:
        call()
    except trireme.DeliveryError:
        return True
    return False


async def fails_async(work):
    try:
        await work
    except trireme.DeliveryError:
        return True
    return False


class ProgramsTest(DriverTest):
    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch.dict(os.environ, environment_of(self.root)))
        self.enterContext(mock.patch.object(logging.getLogger("trireme"), "disabled"))
        self.client = self.enterContext(trireme.Client())
        self.stream = self._testMethodName
        self.client.create_stream(self.stream)

    def threads(self, count):
        new = concurrent.futures.ThreadPoolExecutor
        return [self.enterContext(new(1)) for _ in range(count)]

    def run_program(self, text, code=0):
        words = sys.executable, "-B", "-c", PRELUDE + textwrap.dedent(text), self.stream
        done = subprocess.run(
            words, capture_output=True, text=True, timeout=120, check=False
        )
        self.assertEqual(done.returncode, code, text + done.stderr)
        if code == LOST:
            self.assertIn("some records were not stored", done.stderr)
        elif code == 0:
            self.assertNotIn("Traceback", done.stderr)
        return done.stdout

    def counts(self):
        return collections.Counter(self.stored(self.stream))

    # --- flushes ---

    def test_each_thread_learns_of_its_own_failure_once(self):
        producer = self.client.producer(self.stream)
        unlucky = self.threads(3)
        for thread in unlucky:
            thread.submit(producer.put, TOO_LARGE).result()
        self.assertTrue(fails(producer.flush))  # Nobody had been told.
        self.assertFalse(fails(producer.flush))
        (later,) = self.threads(1)
        later.submit(producer.put, "a").result()
        later.submit(producer.flush).result()
        for untold, thread in zip((3, 2), unlucky[1:], strict=True):
            self.assertEqual(thread.submit(producer.flush).exception().count, untold)
            thread.submit(producer.flush).result()
        self.assertEqual(later.submit(producer.close).exception().count, 1)

    def test_a_failure_that_its_own_caller_has_learned_of_concerns_no_other(self):
        producer = self.client.producer(self.stream)
        (other,) = self.threads(1)
        other.submit(producer.put, "a").result().result()
        producer.put(TOO_LARGE)
        self.assertTrue(fails(producer.flush))
        other.submit(producer.flush).result()
        other.submit(producer.close).result()

    def test_a_caller_that_puts_both_directly_and_through_a_pool(self):
        producer = self.client.producer(self.stream)
        handler, pool = self.threads(2)
        handler.submit(lambda: pool.submit(producer.put, TOO_LARGE).result()).result()
        self.assertTrue(fails(producer.flush))
        handler.submit(producer.put, "a").result().result()
        self.assertTrue(handler.submit(fails, producer.flush).result())
        handler.submit(producer.close).result()

    def test_concurrent_handlers_all_fail(self):
        producer = self.client.producer("missing")
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(2))
        barrier = threading.Barrier(20)

        def handle(put):
            put()
            barrier.wait()
            return fails(producer.flush)

        for put in (
            lambda: producer.put("a"),
            lambda: pool.submit(producer.put, "a").result(),
        ):
            results = [one.submit(handle, put) for one in self.threads(20)]
            self.assertEqual([one.result() for one in results], [True] * 20)
        fails(producer.close)

    def test_tasks_learn_of_puts_that_were_made_for_them(self):
        async def handle(put, flush, turn, after):
            with contextlib.suppress(trireme.InvalidArgumentError):
                await (await put())
            await after()
            async with turn:
                return await fails_async(flush())

        async def check(put, flush, succeed):
            barrier, turn = asyncio.Barrier(3), asyncio.Lock()

            async def after():
                await barrier.wait()
                await succeed()

            handlers = (handle(put, flush, turn, after) for _ in range(3))
            self.assertEqual(await asyncio.gather(*handlers), [True] * 3)

        async def main():
            client = trireme.aio.Client()
            shared = client.producer(self.stream)
            blocking = self.client.producer(self.stream)

            def own():
                return shared.put(TOO_LARGE)

            def child():
                return asyncio.create_task(own())

            def flush_in_child():
                async def flush():
                    await shared.flush()

                return asyncio.create_task(flush())

            async def succeed():
                await (await asyncio.create_task(shared.put("a")))

            await check(own, shared.flush, succeed)
            await check(own, flush_in_child, succeed)
            await check(child, shared.flush, succeed)
            await check(child, lambda: asyncio.wait_for(shared.flush(), 60), succeed)
            await check(
                lambda: asyncio.to_thread(blocking.put, TOO_LARGE),
                lambda: asyncio.to_thread(blocking.flush),
                lambda: asyncio.sleep(0),
            )
            # A later task is not blamed, and one that has been told can continue.
            await succeed()
            await flush_in_child()
            await own()
            self.assertTrue(await fails_async(flush_in_child()))
            await flush_in_child()
            self.assertTrue(await fails_async(client.close()))
            self.assertTrue(fails(blocking.close))

        asyncio.run(main())

    def test_failures_of_ended_callers_are_merged_and_counted_once(self):
        async def main():
            async with trireme.aio.Client() as client:
                producer = client.producer("missing")
                for _ in range(20):
                    await asyncio.gather(*(producer.put("a") for _ in range(50)))
                    with self.assertRaises(trireme.DeliveryError) as raised:
                        await producer.flush()
                    self.assertEqual(raised.exception.count, 50)
                self.assertLess(len(producer._sender.buffer.failures.untold), 200)

        asyncio.run(main())

    # --- forks ---

    def test_a_child_cannot_use_or_disturb_what_it_inherits(self):
        self.run_program("""
            import trireme
            with trireme.Client() as client, client.producer(STREAM) as shared:
                shared.put("parent").result()
                consumer = client.consumer(STREAM, "g")
                put(shared, "parent", 2)
                shared.flush()
                next(consumer)
                def child():
                    for call in (
                        lambda: shared.put("child"), shared.flush, shared.close,
                        client.list_streams, lambda: client.producer(STREAM),
                        consumer.__next__, consumer.checkpoint, consumer.close,
                        trireme.Client,
                    ):
                        try:
                            call()
                            os._exit(3)
                        except trireme.ClosedError as error:
                            assert "fork" in str(error)
                for _ in range(10):
                    put(shared, "parent")
                    assert in_child(child) == 0
                assert consumer.holds_lease()
                consumer.checkpoint()
        """)
        self.assertEqual(self.counts(), {"parent": 1003})

    def test_children_of_a_busy_parent_create_their_own_clients(self):
        self.run_program("""
            import trireme
            try:
                trireme.Client().describe_stream("missing")
            except trireme.NotFoundError as error:
                kept = error
            shared = producer()
            shared.put("parent")
            with trireme.Client().subscriber(STREAM) as closed:
                next(closed)
            fork = multiprocessing.get_context("fork")
            def work(stream):
                put(producer(stream), "child")
            def late(stream):
                def run():
                    threading.main_thread().join()
                    work(stream)
                threading.Thread(target=run).start()
            for target in (work, late):
                for stream, code in ((STREAM, 0), ("missing", 120)):
                    put(shared, "parent", 2000)
                    child = fork.Process(target=target, args=[stream])
                    child.start()
                    child.join()
                    assert child.exitcode == code, child.exitcode
            assert in_child(lambda: work(STREAM)) == 0
            with fork.Pool(2) as pool:
                pool.map(work, [STREAM] * 4)
        """)
        self.assertEqual(self.counts(), {"parent": 8001, "child": 700})

    def test_a_terminated_worker_ends_although_its_main_thread_is_not_woken(self):
        self.run_program("""
            def work():
                signal.alarm(60)
                put(producer(), "a")
                def terminate():
                    while sys._current_frames()[main].f_code is not block.__code__:
                        pass
                    signal.raise_signal(signal.SIGTERM)  # Only for this thread.
                def block():
                    lock.acquire()
                main, lock = threading.get_ident(), threading.Lock()
                lock.acquire()
                threading.Thread(target=terminate).start()
                block()
            fork = multiprocessing.get_context("fork")
            child = fork.Process(target=work, daemon=True)
            child.start()
            child.join()
            assert child.exitcode == -signal.SIGTERM, child.exitcode
        """)
        self.assertEqual(self.counts(), {"a": 100})

    def test_a_fork_does_not_block_a_stub_that_streams_requests(self):
        self.run_program("""
            import queue, trireme
            from trireme.v1 import records_pb2, records_pb2_grpc
            signal.alarm(60)
            def exchange():
                requests.put(request)
                next(responses)
            requests = queue.SimpleQueue()
            request = records_pb2.PutRecordsRequest(
                stream_name=STREAM, records=[{"partition_key": "k", "data": b"a"}]
            )
            # It runs just before the library's hook.
            os.register_at_fork(before=exchange)
            stub = records_pb2_grpc.RecordsStub(trireme.Client().channel)
            responses = stub.PutRecordsStream(iter(requests.get, None))
            exchange()
            assert in_child(lambda: os._exit(0)) == 0
            requests.put(None)
        """)
        self.assertEqual(self.counts(), {"a": 2})

    # --- the end of a program ---

    def test_the_last_records_are_stored_or_the_exit_code_says_so(self):
        programs = (
            "p = producer(TO); put(p, 'a'); del p; gc.collect()",
            "atexit.register(lambda: put(producer(TO), 'a'))",
            "atexit.register(lambda: put(p, 'a')); p = producer(TO)",
            "p = producer(TO); atexit.register(p.close); put(p, 'a')",
            """
            p = producer(TO)
            late = lambda: (threading.main_thread().join(), put(p, 'a'))
            threading.Thread(target=late).start()
            """,
            """
            import trireme.aio
            async def work():
                async with trireme.aio.Client().producer(TO) as p:
                    for _ in range(100):
                        await p.put('a')
            async def main():
                task = asyncio.create_task(work())
                await asyncio.sleep(0)
            asyncio.run(main())
            """,
            """
            try:
                with producer(TO) as p:
                    put(p, 'a')
                    raise KeyboardInterrupt
            except KeyboardInterrupt:
                pass
            """,
        )
        first = "atexit.register(print, 'hook'); out = open(1, 'w', closefd=False)\n"
        for program in map(textwrap.dedent, programs):
            for stream, code in ((self.stream, 0), ("missing", LOST)):
                text = f"{first}out.write('buffered '); TO = '{stream}'\n{program}"
                output = self.run_program(text, code)
                self.assertEqual(sorted(output.split()), ["buffered", "hook"])
        self.assertEqual(self.counts(), {"a": 100 * len(programs)})

    def test_python_3_12_needs_no_new_thread_for_the_last_records(self):
        for before in ("", "p.put('a').result(); in_child(lambda: os._exit(0))"):
            self.run_program(f"""
                import trireme._fork
                trireme._fork.STARTS_GRPC_EARLY = True
                p = producer()
                {before}
                threading.Thread.start = lambda _: os._exit(3)
                p.put("a")
            """)
        self.assertEqual(self.counts(), {"a": 3})

    def test_exit_codes_of_programs_that_handle_failures_or_exit_in_a_block(self):
        self.run_program("with producer('missing') as p: p.put('a'); sys.exit(0)", 1)
        self.run_program("with producer('missing') as p: p.put('a'); sys.exit(3)", 3)
        self.run_program("""
            import contextlib, trireme
            with contextlib.suppress(trireme.DeliveryError), producer("missing") as p:
                p.put("a")
            with contextlib.suppress(trireme.NotFoundError):
                producer("missing").put("a").result()
        """)

    def test_a_failure_that_any_flush_has_reported_leaves_the_exit_code_alone(self):
        self.run_program("""
            import contextlib, trireme.aio
            async def main():
                p = trireme.aio.Client().producer("missing")
                await asyncio.gather(p.put("a"), p.put("a"))
                with contextlib.suppress(trireme.DeliveryError):
                    await p.flush()
            asyncio.run(main())
        """)

    def test_a_thread_that_dies_of_a_failed_record_changes_the_exit_code(self):
        for stream, call, code in (
            (self.stream, "p.put('a'), p.close()", 0),
            ("missing", "p.put('a'), p.close()", LOST),
            ("missing", "p.put('a').result()", LOST),
        ):
            self.run_program(
                f"""
                p = producer("{stream}")
                thread = threading.Thread(target=lambda: ({call}))
                thread.start()
                thread.join()
                """,
                code,
            )

    # --- signals and green threads ---

    def test_a_signal_handler_can_interrupt_any_line(self):
        output = self.run_program("""
            import trireme
            client = trireme.Client()
            def run(step):
                shared, calls, lines = client.producer(STREAM), [], iter(range(step))
                def handle(*_):
                    calls.append(shared.put("a"))
                    shared.flush()
                    shared.close(timeout=60)
                def trace(*_):
                    if not calls and next(lines, None) is None:
                        signal.raise_signal(signal.SIGTERM)
                    return trace
                signal.signal(signal.SIGTERM, handle)
                stored = []
                sys.settrace(trace)
                try:
                    stored.append(shared.put("a"))
                    shared.flush()
                except trireme.ClosedError:
                    pass
                sys.settrace(None)
                return calls and len([one.result() for one in stored + calls])
            total = step = 0
            while count := run(step):
                total, step = total + count, step + 1
            print(total + 1, step)
        """)
        total, steps = map(int, output.split())
        self.assertGreater(steps, 50)
        self.assertEqual(self.counts(), {"a": total})

    def test_a_signal_handler_can_interrupt_logging(self):
        self.run_program("""
            import trireme
            shared = producer("missing")
            def handle(*_):
                shared.put("a")
                try:
                    shared.close()
                except trireme.DeliveryError:
                    os._exit(0)
            class Interrupted(logging.Handler):
                def emit(self, record):
                    signal.raise_signal(signal.SIGTERM)
            signal.signal(signal.SIGTERM, handle)
            logging.getLogger().addHandler(Interrupted())
            logging.error("the handler's lock is held")
            sys.exit(3)
        """)

    def test_a_signal_handler_can_interrupt_a_fork(self):
        self.run_program("""
            # It runs after the library's hook, which is registered later.
            os.register_at_fork(before=lambda: signal.raise_signal(signal.SIGTERM))
            shared = producer()
            signal.signal(signal.SIGTERM, lambda *_: (shared.put("a"), shared.close(5)))
            assert in_child(lambda: None) == 0
        """)
        self.assertEqual(self.counts(), {"a": 1})

    def test_green_threads_are_rejected(self):
        for module, function in (
            ("gevent.monkey", "is_module_patched"),
            ("eventlet.patcher", "is_monkey_patched"),
        ):
            with mock.patch.dict(sys.modules, {module: mock.Mock(spec=[function])}):
                for call in (trireme.Client, self.client.list_streams):
                    self.assertRaisesRegex(trireme.Error, "gthread", call)


if __name__ == "__main__":
    unittest.main()
