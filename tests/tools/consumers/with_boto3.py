"""An SQS queue with a redrive policy. The last argument is the ending of the queues' names: empty or `.fifo`."""

import json
import sys
import time

from tests.registry.dead_letters.brokers.worlds import SqsWorld
from tests.tools.consumers.billing import NAME, URL, bill, start_publishing

ENDING = sys.argv[4]
sqs = SqsWorld(URL).client
kind = {"FifoQueue": "true", "ContentBasedDeduplication": "true"} if ENDING else {}
dead_queue = sqs.create_queue(QueueName=f"{NAME}-dlq{ENDING}", Attributes=kind)["QueueUrl"]
arn = sqs.get_queue_attributes(QueueUrl=dead_queue, AttributeNames=["QueueArn"])["Attributes"]["QueueArn"]
settings = {"RedrivePolicy": json.dumps({"deadLetterTargetArn": arn, "maxReceiveCount": 2}), "VisibilityTimeout": "1"}
queue = sqs.create_queue(QueueName=f"{NAME}-billing{ENDING}", Attributes=kind | settings)["QueueUrl"]


def publish(order):
    group = {"MessageGroupId": order["number"]} if ENDING else {}
    sqs.send_message(QueueUrl=queue, MessageBody=json.dumps(order), **group)


start_publishing(publish)
while True:
    time.sleep(0.2)
    for message in sqs.receive_message(QueueUrl=queue, MaxNumberOfMessages=10, VisibilityTimeout=120).get(
        "Messages", []
    ):
        receipt = {"QueueUrl": queue, "ReceiptHandle": message["ReceiptHandle"]}
        try:
            bill(json.loads(message["Body"]))
        except LookupError:
            sqs.change_message_visibility(**receipt, VisibilityTimeout=0)
        else:
            sqs.delete_message(**receipt)
