"""Names a browser and its operating system, so that users recognize their sessions."""

# The order matters, because each also claims to be some of the later ones.
BROWSERS = {
    "Edg": "Edge",
    "Firefox": "Firefox",
    "FxiOS": "Firefox",
    "Chrome": "Chrome",
    "CriOS": "Chrome",
    "Safari": "Safari",
}
SYSTEMS = ("Android", "iPhone", "iPad", "Windows", "Mac", "Linux")


def describe(user_agent: str) -> str:
    browser = next((name for mark, name in BROWSERS.items() if mark in user_agent), "Unknown browser")
    return next((f"{browser} on {name}" for name in SYSTEMS if name in user_agent), browser)
