"""The programs that the blocks of *Connect a service* become.

A name ends with its broker. A builder takes the blocks by their names and a folder, and returns the command. The
handler inserts the event's name into `effects`, and kills its process if that name is "fatal".
"""

from tests.sdk.pasted_consumers import programs_java, programs_node, programs_python

BUILDERS = programs_python.BUILDERS | programs_java.BUILDERS | programs_node.BUILDERS
ON_RABBITMQ = [name for name in BUILDERS if name.endswith("-rabbitmq")]
ON_KAFKA = [name for name in BUILDERS if name.endswith("-kafka")]
WITHOUT_PARTITIONS = [name for name in BUILDERS if name not in ON_KAFKA]
