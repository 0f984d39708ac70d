from tests.image.conftest import certificate, checkout, disk

__all__ = ["certificate", "checkout", "disk"]
