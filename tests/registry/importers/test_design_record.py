"""A design record in YAML, as it is kept in Git."""

from registry.importers import ImportOptions, design_record


def test_the_name_of_a_record_becomes_the_title():
    imported = design_record.read("name: Orders to payments\ncolour: red\noverview: {project: Shop}", ImportOptions())
    assert imported.title == "Orders to payments"
    assert [note.text for note in imported.left_out] == ["colour is not a section of a design record."]
