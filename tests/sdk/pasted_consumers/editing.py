"""What a developer changes in pasted lines."""

import re

OWN_WORK = re.compile(r"\S.*(//|#) your work.*")


def replace_once(code, old, new):
    assert code.count(old) == 1, (old, code)
    return code.replace(old, new)


def rename_queues(code, prefix):
    """Each group has its own queue, whose name is the topic's behind a prefix."""
    return re.sub(r'[qQ]ueues?\W+"(?=orders)', rf"\g<0>{prefix}", code)
