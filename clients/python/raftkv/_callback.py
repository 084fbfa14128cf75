"""Calls the program's callback, which may be a coroutine, raise anything, or hang."""
import asyncio
import contextvars
import inspect
import queue
import signal
import threading
import traceback
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from ._fork import Timer
from ._types import Error, Settings


class Overdue(BaseException):
    """The callback's time is up. `except Exception` in the callback must not catch it."""

    def __init__(self, timeout_s: float) -> None:
        super().__init__(f"the program did not apply the settings within {timeout_s:g} s")


def running_loop() -> asyncio.AbstractEventLoop | None:
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None


def refuse_generator(result: object) -> None:
    if inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise Error("apply returned a generator, whose body never runs")


@dataclass
class Callback:
    """The methods return the callback's exception, or None if it accepted the settings."""
    function: Callable[[Settings], object] | None
    timeout_s: float
    loop: asyncio.AbstractEventLoop | None = None
    caller: int = 0  # the thread that is in the callback

    def call(self, settings: Settings) -> BaseException | None:
        self.caller = threading.get_ident()
        try:
            if self.loop and self.loop is not running_loop():
                return asyncio.run_coroutine_threadsafe(self._call_in_loop(settings), self.loop).result()
            if not inspect.isawaitable(result := self._invoke(settings)):
                return None
            if running_loop():
                if inspect.iscoroutine(result):
                    result.close()
                raise Error("cannot await the result of apply while the event loop is blocked: "
                            "use `async with raftkv.start_async()`, and call push() in another thread")
            asyncio.run(self._await(result))
        except BaseException as error:
            return error
        finally:
            self.caller = 0
        return None

    def call_first(self, settings: Settings) -> BaseException | None:
        """Enforces the timeout, because the program is waiting in start()."""
        if not self.function:
            return None
        if threading.current_thread() is threading.main_thread() and hasattr(signal, "pthread_kill") \
                and signal.getsignal(signal.SIGURG) is not None:
            return self._call_with_alarm(settings)
        if any(it.f_code.co_name == "_find_and_load" for it, _ in traceback.walk_stack(None)):
            return self.call(settings)  # this thread holds import locks that the callback may need
        results: queue.SimpleQueue[BaseException | None] = queue.SimpleQueue()
        context = contextvars.copy_context()
        threading.Thread(target=context.run, args=[lambda: results.put(self.call(settings))],
                         name="raftkv-apply", daemon=True).start()
        try:
            return results.get(timeout=self.timeout_s)
        except queue.Empty:
            return Overdue(self.timeout_s)

    def _call_with_alarm(self, settings: Settings) -> BaseException | None:
        """SIGURG is ignored by default, so a late one does no harm."""
        def interrupt(number: int, frame: object) -> None:
            if is_armed:
                raise Overdue(self.timeout_s)

        is_armed = True
        timer = Timer(self.timeout_s, signal.pthread_kill, (threading.get_ident(), signal.SIGURG))
        timer.daemon = True
        previous = signal.signal(signal.SIGURG, interrupt)
        try:
            timer.start()
            return self.call(settings)
        finally:
            is_armed = False
            timer.cancel()
            signal.signal(signal.SIGURG, previous)

    def _invoke(self, settings: Settings) -> object:
        result = self.function(settings) if self.function else None
        refuse_generator(result)
        return result

    async def _call_in_loop(self, settings: Settings) -> BaseException | None:
        try:
            await self._await(self._invoke(settings))
        except BaseException as error:  # SystemExit would stop the loop
            return error
        return None

    async def _await(self, result: object) -> None:
        task = asyncio.current_task()
        assert task
        loop = asyncio.get_running_loop()
        timer = loop.call_later(self.timeout_s, task.cancel)
        try:
            while isinstance(result, Awaitable):
                refuse_generator(result := await result)
        except asyncio.CancelledError:
            if loop.time() >= timer.when():
                raise Overdue(self.timeout_s) from None
            raise
        finally:
            timer.cancel()
