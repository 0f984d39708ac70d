"""What a developer changes in pasted lines."""

import json
import re

OWN_WORK = re.compile(r"\S.*(//|#) your work:.*")
OWN_DELETION = re.compile(r"\S.*(//|#) your work for a deleted key.*")


def replace_once(code, old, new):
    assert code.count(old) == 1, (old, code)
    return code.replace(old, new)


def rename_queues(code, prefix):
    """Each group has its own queue, whose name is the topic's behind a prefix."""
    return re.sub(r'[qQ]ueues?\W+"(?=orders)', rf"\g<0>{prefix}", code)


def mark_group_as_new(blocks):
    for name, old, new in (
        ("python-consumer", "    ])\n", "    ], is_new_group=True)\n"),
        ("node-kafka", "\n]);\n", "\n], { isNewGroup: true });\n"),
        ("java-kafka", "consumer.kafkaLoop(", "consumer.asNewGroup().kafkaLoop("),
        ("spring-kafka", "Bean(consumer,", "Bean(consumer.asNewGroup(),"),
    ):
        blocks[name] = replace_once(blocks[name], old, new)


def add_client_settings(settings, node_options, blocks):
    """Node's Kafka client has names of its own."""
    for name, text in settings.items():
        blocks["python-consumer"] = replace_once(
            blocks["python-consumer"], "}, connect", f', "{name}": "{text}"}}, connect'
        )
        blocks["java-kafka"] = replace_once(blocks["java-kafka"], "Map.of(", f'Map.of("{name}", "{text}", ')
        blocks["spring-properties"] += f"\nspring.kafka.properties.{name}={text}"
    if node_options:
        blocks["node-kafka"] = replace_once(blocks["node-kafka"], '(",") }', f'(","), ...{json.dumps(node_options)} }}')
