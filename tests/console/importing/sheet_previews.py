"""Uploads a sheet, and answers the questions of its preview."""

from bs4 import BeautifulSoup

TAKE_SETTINGS = {"means:words": "take"}


def upload(client, person, text):
    client.force_login(person)
    return client.post("/landscape/import/", {"text": text})["Location"]


def assign(response, meanings):
    page = BeautifulSoup(response.text, "lxml")
    names = {
        " ".join(label.text.split()): page.find_all(id=label["for"])[0]["name"]
        for label in page.select("#assignments label[for]")
    }
    return {names[label]: meaning for label, meaning in meanings.items()}
