"""A page as Confluence stores and exports it."""

from email.message import EmailMessage

START = "<h1>Büro link</h1><h2>Scope</h2>"


def build_macro(name, body="", **parameters):
    settings = "".join(f'<ac:parameter ac:name="{key}">{text}</ac:parameter>' for key, text in parameters.items())
    return f'<ac:structured-macro ac:name="{name}">{settings}{body}</ac:structured-macro>'


def build_export(body, charset="utf-8", **files):
    mail = EmailMessage()
    mail["Subject"] = "Exported From Confluence"
    mail.set_content(f"<html><body>{body}</body></html>", "html", charset, "quoted-printable")
    mail.make_related()
    for name, content in files.items():
        mail.add_related(content, "application", "octet-stream", headers=[f"Content-Location: file:///C:/{name}"])
    return mail.as_bytes()


STORED_PAGE = f"{START}<p>It is {build_macro('status', title='LIVE')}</p>"
EXPORTED_PAGE = build_export(f"{START}<p>It is LIVE</p>")
