"""instance.py URL TOKEN: makes one call for each line of its input, and prints the status or the error."""

import sys

from integration_registry import LimitReached, Registry

if __name__ == "__main__":
    with Registry(sys.argv[1], sys.argv[2]) as registry:
        integration = registry.integration("orders-to-payments", wait_s=60)
        print("ready", flush=True)
        client = None
        for _ in sys.stdin:
            client = client or integration.http("payments-api")
            try:
                print(client.get("payments").status_code, flush=True)
            except LimitReached as error:
                print(error, flush=True)
