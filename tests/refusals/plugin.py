"""With `--refusals`, a run lists the refusals that none of its tests reached, and fails if there are any."""

import inspect
import traceback

import pytest
from coverage import Coverage

from tests.refusals.finding import FOLDERS, Refusal, list_refusals


def pytest_addoption(parser):
    parser.addoption(
        "--refusals",
        nargs="?",
        const="registry",
        metavar="PATH",
        help="fail unless the tests reach each refusal in this folder or file",
    )


def pytest_configure(config):
    if not config.option.refusals:
        return
    path = config.rootpath / config.option.refusals
    refusals = [
        refusal for refusal in list_refusals(config.rootpath) if (config.rootpath / refusal.file).is_relative_to(path)
    ]
    if not refusals:
        raise pytest.UsageError(f"{config.option.refusals} has no refusals. They are in {', '.join(FOLDERS)}.")
    config.pluginmanager.register(Recorder(config, refusals))


def list_own_errors(base):
    for error_class in base.__subclasses__():
        if error_class.__module__.startswith("registry."):
            yield error_class
        else:
            yield from list_own_errors(error_class)


class Recorder:
    def __init__(self, config: pytest.Config, refusals: list[Refusal]) -> None:
        self.config = config
        self.total = len(refusals)
        self.unreached = refusals
        self.refusing_lines: set[tuple[str, int]] = set()
        patterns = [f"{config.rootpath / folder}/*" for folder in FOLDERS]
        self.coverage = Coverage(data_file=None, config_file=False, include=patterns)
        self.coverage.set_option("run:disable_warnings", ["no-data-collected", "already-imported"])

    @pytest.hookimpl(wrapper=True)
    def pytest_runtestloop(self):
        with pytest.MonkeyPatch.context() as patches, self.coverage.collect():
            for error_class in list_own_errors(Exception):
                patches.setattr(error_class, "__init__", self.watch(error_class.__init__))
            return (yield)

    def watch(self, initialize):
        """Coverage can't tell whether a call returned or raised, so each new error notes the lines that led to it."""

        def note_callers(*arguments, **keywords):
            for frame, line in traceback.walk_stack(inspect.currentframe()):
                self.refusing_lines.add((frame.f_code.co_filename, line))
            initialize(*arguments, **keywords)

        return note_callers

    def was_reached(self, refusal: Refusal) -> bool:
        path = str(self.config.rootpath / refusal.file)
        if refusal.is_guard:
            return any((path, line) in self.refusing_lines for line in refusal.lines)
        return any(line in refusal.lines for line in self.coverage.get_data().lines(path) or ())

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node, error):
        if not error:
            self.unreached = [refusal for refusal in self.unreached if str(refusal) in node.workeroutput["unreached"]]

    def pytest_sessionfinish(self, session):
        self.unreached = [refusal for refusal in self.unreached if not self.was_reached(refusal)]
        self.coverage.get_data().close(force=True)
        if hasattr(self.config, "workeroutput"):
            self.config.workeroutput["unreached"] = {str(refusal) for refusal in self.unreached}
        elif self.unreached and session.exitstatus == pytest.ExitCode.OK:
            session.exitstatus = pytest.ExitCode.TESTS_FAILED

    def pytest_terminal_summary(self, terminalreporter):
        terminalreporter.section(f"{len(self.unreached)} of {self.total} refusals were not reached")
        for refusal in self.unreached:
            terminalreporter.line(str(refusal))
