"""Rewrites an API description without changing its meaning, so the comparison must find no change. It shares no code
with the comparison.
"""

import copy
import json
import re

import graphql

SETS = {"required", "enum", "oneOf", "anyOf", "allOf", "parameters", "security", "tags", "fields"}
VALUES = {"example", "examples", "default", "const"}
NAMED_SCHEMA = re.compile(r'"#/(components/schemas|definitions|\$defs)/(\w+)"')


def reorder(value, chance, key=""):
    if key in VALUES or key.startswith("x-"):
        return value
    if isinstance(value, dict):
        return {name: reorder(value[name], chance, str(name)) for name in chance.sample(list(value), len(value))}
    if isinstance(value, list):
        return [reorder(item, chance) for item in (chance.sample(value, len(value)) if key in SETS else value)]
    return value


def follow(tree, pointer):
    for step in pointer.removeprefix("#/").split("/"):
        tree = tree[step]
    return tree


def list_free_names(tree):
    """Return the schemas whose names aren't sent. A discriminator sends those of objects."""
    text = json.dumps(tree)
    names = sorted(set(NAMED_SCHEMA.findall(text)))
    if "discriminator" not in text:
        return names
    return [name for name in names if {"properties", "allOf", "oneOf"}.isdisjoint(follow(tree, "/".join(name)))]


def rename(tree, chance):
    names = list_free_names(tree)
    text = json.dumps(tree)
    chosen = chance.sample(names, (len(names) + 1) // 2)
    for catalogue, name in chosen:
        text = re.sub(f'(?<="#/){re.escape(catalogue)}/{name}(?=["/])', r"\g<0>Two", text)
    renamed = json.loads(text)
    for catalogue, name in chosen:
        follow(renamed, catalogue)[f"{name}Two"] = follow(renamed, catalogue).pop(name)
    return renamed


def iter_objects(value):
    if isinstance(value, dict):
        yield value
        value = [member for key, member in value.items() if key not in VALUES and not key.startswith("x-")]
    if isinstance(value, list):
        for member in value:
            yield from iter_objects(member)


def inline(tree, chance):
    references = [{"$ref": f"#/{catalogue}/{name}"} for catalogue, name in list_free_names(tree)]
    inlined = copy.deepcopy(tree)
    for part in list(iter_objects(inlined)):
        if part in references and chance.random() < 0.5:
            part.update(copy.deepcopy(follow(tree, part.pop("$ref"))))
    return inlined


def extract(tree, chance):
    """Move the schemas of some properties to a catalogue."""
    extracted = copy.deepcopy(tree)
    steps = ("components", "schemas") if {"openapi", "asyncapi"} & set(tree) else ("definitions",)
    holders = [part["properties"] for part in iter_objects(extracted) if isinstance(part.get("properties"), dict)]
    for number, properties in enumerate(filter(None, holders)):
        name = chance.choice(list(properties))
        if isinstance(properties[name], dict) and isinstance(properties[name].get("type"), str):
            catalogue = extracted
            for step in steps:
                catalogue = catalogue.setdefault(step, {})
            catalogue[f"Part{number}"] = properties[name]
            properties[name] = {"$ref": f"#/{'/'.join(steps)}/Part{number}"}
    return extracted


def rewrite_tree(tree, chance):
    tree = json.loads(json.dumps(tree, default=str))
    for rewrite in chance.sample([reorder, rename, inline, extract], 3):
        tree = rewrite(tree, chance)
    return tree


def rewrite_proto(text, chance):
    """Reorder declarations and neighbouring fields, and write some types with their package."""
    blocks = re.findall(r"(?ms)^(?:message|enum|service) \w+ \{$.*?^\}\n", text)
    for block in blocks:
        text = text.replace(block, "")
    text += "".join(chance.sample(blocks, len(blocks)))
    field = r" +[\w<>,. ]*[\w>] \w+ = \d+.*;\n"
    text = re.sub(f"(?m)^({field})({field})", lambda match: match.expand(chance.choice([r"\1\2", r"\2\1"])), text)
    [package] = re.findall(r"(?m)^package ([\w.]+);", text)
    for name in re.findall(r"(?m)^(?:message|enum) (\w+)", text):
        text = re.sub(rf"(?<![.\w]){name}(?=[)>])", chance.choice([name, f".{package}.{name}"]), text)
    return text


def rewrite_graphql(text, chance):
    """Reorder definitions and their members, and move some fields to an extension of their type."""
    blocks = []
    for definition in graphql.parse(text).definitions:
        block = re.sub(r'(?s) *""".*?"""\n| *"[^"\n]*"\n', "", graphql.print_ast(definition))
        head, *members = block.removesuffix("\n}").split("\n")
        if members and "(\n" not in block:
            chance.shuffle(members)
            if head.startswith("type ") and len(members) > 1 and chance.random() < 0.5:
                blocks.append(f"extend type {head.split()[1]} {{ {members.pop()} }}")
            block = "\n".join([head, *members, "}"])
        blocks.append(block)
    return "\n".join(chance.sample(blocks, len(blocks)))
