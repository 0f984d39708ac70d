"""Creates the files, folders and user of an installation: all of them, or none."""

import os
import pwd
import subprocess
from contextlib import ExitStack
from pathlib import Path

from server.installation.contents import PROGRAM_LINK, STATE_FOLDER
from server.installation.plan import File, Plan


class CannotInstall(Exception):
    """The message says why, and what to do."""


def install(plan: Plan, files: list[File], program_folder: Path) -> None:
    link = plan.locate(PROGRAM_LINK)
    needs_link = link.resolve() != program_folder.resolve()
    new_paths = [file.path for file in files]
    if needs_link:
        new_paths.append(link)
    if existing_paths := [path for path in new_paths if os.path.lexists(path)]:
        listing = "".join(f"\n  {path}" for path in existing_paths)
        fix = "To compare them with new files, write those to another folder with --root."
        raise CannotInstall(f"These files exist already:{listing}\n{fix}")
    try:
        with ExitStack() as undo:
            user = _find_or_create_user(plan, undo)
            for file in files:
                _write_file(file, user.pw_gid, undo)
            _create_state_folder(plan.locate(STATE_FOLDER), user, undo)
            if needs_link:
                _create_folder(link.parent, undo)
                link.symlink_to(program_folder.resolve())
            undo.pop_all()
    except PermissionError as error:
        raise CannotInstall(f"{error}. Run this as root, or name a folder of your own with --root.") from None
    except OSError as error:
        raise CannotInstall(f"{error}.") from None


def _find_or_create_user(plan: Plan, undo: ExitStack) -> pwd.struct_passwd:
    try:
        return pwd.getpwnam(plan.user)
    except KeyError:
        if plan.root != Path("/"):
            raise CannotInstall(f"The user {plan.user} doesn't exist, and with --root none is created.") from None
    if os.geteuid() != 0:
        raise PermissionError(f"The user {plan.user} can't be created")
    options = ("--system", "--user-group", f"--home-dir={STATE_FOLDER}", "--shell=/usr/sbin/nologin")
    process = subprocess.run(["/usr/sbin/useradd", *options, plan.user], capture_output=True, text=True, check=False)
    if process.returncode:
        raise CannotInstall(f"The user {plan.user} can't be created: {process.stderr.strip()}")
    undo.callback(subprocess.run, ["/usr/sbin/userdel", plan.user], check=False)
    return pwd.getpwnam(plan.user)


def _write_file(file: File, group_id: int, undo: ExitStack) -> None:
    _create_folder(file.path.parent, undo)
    descriptor = os.open(file.path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    undo.callback(file.path.unlink)
    with os.fdopen(descriptor, "w", encoding="utf-8") as output:
        output.write(file.text)
        if file.mode == 0o640:
            os.fchown(descriptor, -1, group_id)
        os.fchmod(descriptor, file.mode)


def _create_state_folder(folder: Path, user: pwd.struct_passwd, undo: ExitStack) -> None:
    if not folder.is_dir():
        _create_folder(folder, undo)
        folder.chmod(0o700)
        os.chown(folder, user.pw_uid, user.pw_gid)


def _create_folder(folder: Path, undo: ExitStack) -> None:
    if folder.is_dir():
        return
    _create_folder(folder.parent, undo)
    folder.mkdir()
    undo.callback(folder.rmdir)
    # Whatever root's umask is, the registry's user has to enter the folder.
    folder.chmod(0o755)
