"""Who may do what. Team memberships and granted permissions count. A superuser only has more rights over accounts.

`rights` and `signing` answer whether a user may do something, and `refusals` has what a user reads who may not.
"""

from .refusals import *  # noqa: F403
from .rights import *  # noqa: F403
from .signing import *  # noqa: F403
