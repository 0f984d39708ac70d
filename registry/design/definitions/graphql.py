"""Parses GraphQL schemas and operations within limits, and validates them by the rules of the language."""

import contextlib
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property, lru_cache
from typing import Any

from graphql import GraphQLError, GraphQLSchema, GraphQLSyntaxError, Source, build_ast_schema, parse, validation
from graphql import language as ast
from graphql.language import DocumentNode, Node, print_ast
from graphql.type.validate import SchemaValidationContext
from graphql.validation.specified_rules import specified_sdl_rules

from ..phrases import lower_first
from .syntax_problems import MAX_PROBLEMS, START, ParseError, Position, SyntaxProblem, locate, refuse

MAX_LENGTH = 200_000
MAX_IMPORTED_LENGTH = 10_000_000
CHARACTERS_PER_TOKEN = 5
MAX_TOKENS = 600_000
MAX_SELECTIONS = 2_000
"""The maximum number of fields and fragments in the operations of one text. Some rules compare them in pairs."""
MAX_COMPARED = 200
"""With more selections than this, the slow rule that compares fields in pairs is left out."""
MAX_DEPTH = 60
BUILT_IN = frozenset({"ID", "String", "Int", "Float", "Boolean"})
APPSYNC_SCALARS = frozenset(
    f"AWS{name}" for name in ("Date", "Time", "DateTime", "Timestamp", "Email", "JSON", "Phone", "URL", "IPAddress")
)
"""AWS AppSync declares these itself."""
ROOTS = {"query": "Query", "mutation": "Mutation", "subscription": "Subscription"}
_BRACKETS = re.compile(r'"""(?:[^"]|"(?!""))*"""|"(?:[^"\\\n]|\\.)*"|#[^\n]*|[\[{(]|[\]})]')
_DEFAULT_FIX = "Fix the GraphQL there."
_Object = ast.ObjectTypeDefinitionNode | ast.ObjectTypeExtensionNode
_SCHEMA_RULES = tuple(rule for rule in specified_sdl_rules if rule is not validation.KnownDirectivesRule)
"""Unknown directives are allowed, because other tools define them, for example for federation and authorization."""
_RULES_WITHOUT_SCHEMA: tuple[type[validation.ASTValidationRule], ...] = (
    validation.KnownFragmentNamesRule,
    validation.LoneAnonymousOperationRule,
    validation.NoFragmentCyclesRule,
    validation.NoUndefinedVariablesRule,
    validation.NoUnusedFragmentsRule,
    validation.NoUnusedVariablesRule,
    validation.UniqueArgumentNamesRule,
    validation.UniqueFragmentNamesRule,
    validation.UniqueInputFieldNamesRule,
    validation.UniqueOperationNamesRule,
    validation.UniqueVariableNamesRule,
)
"""The rules that can check operations without their schema."""
_NO_QUERY = "Query root type must be provided."


@dataclass(frozen=True, slots=True)
class Argument:
    """An argument of a field or operation, or a field of an input type."""

    name: str
    type: str
    default: str = ""
    doc: str = ""

    @property
    def is_required(self) -> bool:
        return self.type.endswith("!") and not self.default


@dataclass(frozen=True, slots=True)
class Field:
    name: str
    type: str
    arguments: tuple[Argument, ...] = ()
    doc: str = ""
    is_deprecated: bool = False


@dataclass(frozen=True, slots=True)
class Operation:
    """A query, mutation or subscription, either offered by the schema or written out in the text."""

    kind: str
    name: str
    returns: str
    arguments: tuple[Argument, ...] = ()
    doc: str = ""
    is_deprecated: bool = False
    at: Position = START
    is_anonymous: bool = False

    @property
    def real_name(self) -> str | None:
        """A query without a name is known by its root field, if it has only one."""
        if not self.is_anonymous:
            return self.name
        return self.returns if self.returns.isidentifier() else None


@dataclass(frozen=True, slots=True)
class Type:
    """A type of a schema with its fields, values or members."""

    kind: str
    name: str
    fields: tuple[Field, ...] = ()
    values: tuple[str, ...] = ()
    doc: str = ""


@dataclass(frozen=True)
class ParseResult:
    """The result of parsing a source. After a syntax error, there is no document."""

    document: DocumentNode | None
    problems: tuple[SyntaxProblem, ...] = ()
    operations: tuple[Operation, ...] = ()
    types: tuple[Type, ...] = ()

    @cached_property
    def is_schema(self) -> bool:
        """Whether the source is a schema that defines operations, and not only types."""
        return self.document is not None and bool(_extract_schema(self.document).definitions)

    @cached_property
    def explains_operations(self) -> bool:
        """Whether any operation has a description."""
        return any(operation.doc for operation in self.operations)

    @cached_property
    def explains_types(self) -> bool:
        """Whether any field has more information than its type."""
        return any(field.doc or field.arguments for type_ in self.types for field in type_.fields)


def parse_document(text: str, max_length: int = MAX_LENGTH) -> DocumentNode:
    """Return the syntax tree. Raises ParseError."""
    if len(text) > max_length:
        message = f"is {len(text):,} characters long; the limit is {max_length:,}"
        refuse(START, message, "Keep the types this integration uses.")
    _check_depth(text)
    try:
        return parse(Source(text), max_tokens=min(max_length // CHARACTERS_PER_TOKEN, MAX_TOKENS))
    except GraphQLSyntaxError as error:
        raise ParseError(_to_problem(error)) from None


@lru_cache(maxsize=8)
def read(text: str) -> ParseResult:
    """Parse a source and find its first problems."""
    try:
        document = parse_document(text)
    except ParseError as error:
        return ParseResult(None, (error.problem,))
    try:
        problems = tuple(sorted(dict.fromkeys(_find_problems(document)))[:MAX_PROBLEMS])
    except RecursionError:
        problems = (SyntaxProblem(START, "has fragments nested too deeply to be checked", "Flatten it."),)
    return ParseResult(document, problems, tuple(iter_operations(document)), tuple(iter_types(document)))


def build_schema(document: DocumentNode) -> GraphQLSchema | None:
    """Return the schema, or None if there are only operations. Raises GraphQLError or TypeError for an invalid one."""
    schema_document = _extract_schema(document)
    if not schema_document.definitions:
        return None
    return build_ast_schema(schema_document, assume_valid=True, assume_valid_sdl=True)


def _check_depth(text: str) -> None:
    depth = 0
    for token in _BRACKETS.finditer(text):
        if token[0] in "[{(":
            depth += 1
        elif token[0] in "]})":
            depth -= 1
        if depth > MAX_DEPTH:
            refuse(locate(text, token.start()), f"is nested more than {MAX_DEPTH} levels deep", "Flatten it.")


# --- what is wrong ----------------------------------------------------------------------------------------------------


def _find_problems(document: DocumentNode) -> Iterator[SyntaxProblem]:
    schema_document = _extract_schema(document)
    executables = [node for node in document.definitions if isinstance(node, ast.ExecutableDefinitionNode)]
    schema: GraphQLSchema | None = None
    if schema_document.definitions:
        errors = _find_definition_errors(schema_document)
        if not errors:
            schema = build_ast_schema(schema_document, assume_valid=True)
            errors = _find_schema_errors(schema)
        yield from map(_to_problem, errors)
        if errors:
            schema = None
    if executables:
        yield from _find_operation_problems(executables, schema)


class _TooManyErrors(Exception):
    """Stops the validation after the maximum number of errors."""


class _LimitedSchemaContext(SchemaValidationContext):
    """The library's validation of a schema, which stops after the maximum number of errors."""

    def report_error(self, message: str, nodes: Any = None) -> None:
        if message != _NO_QUERY:
            super().report_error(message, nodes)
        if len(self.errors) == MAX_PROBLEMS:
            raise _TooManyErrors


def _find_schema_errors(schema: GraphQLSchema) -> list[GraphQLError]:
    context = _LimitedSchemaContext(schema)
    with contextlib.suppress(_TooManyErrors):
        context.validate_root_types()
        context.validate_directives()
        context.validate_types()
    return context.errors


def _find_operation_problems(
    executables: Sequence[ast.ExecutableDefinitionNode], schema: GraphQLSchema | None
) -> Iterator[SyntaxProblem]:
    selection_count = sum(_count_selections(node) for node in executables)
    if selection_count > MAX_SELECTIONS:
        message = f"selects {selection_count:,} fields; {MAX_SELECTIONS:,} are checked"
        yield SyntaxProblem(_get_position(executables[0]), message, "Keep the operations this integration uses.")
        return
    rules: Sequence[type[validation.ASTValidationRule]] = validation.specified_rules
    if schema is None or schema.query_type is None:
        schema, rules = GraphQLSchema(assume_valid=True), _RULES_WITHOUT_SCHEMA
    elif selection_count > MAX_COMPARED:
        rules = [rule for rule in rules if rule is not validation.OverlappingFieldsCanBeMergedRule]
    errors = validation.validate(schema, DocumentNode(definitions=tuple(executables)), rules, MAX_PROBLEMS)
    yield from map(_to_problem, errors[:MAX_PROBLEMS])


def _find_definition_errors(document: DocumentNode) -> list[GraphQLError]:
    """Unlike the library's function, this stops after the maximum number of errors."""
    errors: list[GraphQLError] = []

    def add_error(error: GraphQLError) -> None:
        errors.append(error)
        if len(errors) == MAX_PROBLEMS:
            raise _TooManyErrors

    context = validation.SDLValidationContext(document, None, add_error)
    with contextlib.suppress(_TooManyErrors):
        ast.visit(document, ast.ParallelVisitor([rule(context) for rule in _SCHEMA_RULES]))
    return errors


def _count_selections(definition: Node) -> int:
    """Count all selected fields and fragments in a definition, at all levels."""
    count = 0
    stack = [definition]
    while stack:
        selection_set = getattr(stack.pop(), "selection_set", None)
        if selection_set is not None:
            count += len(selection_set.selections)
            stack.extend(selection_set.selections)
    return count


def _extract_schema(document: DocumentNode) -> DocumentNode:
    """Return the schema in a document. A root type that is only extended counts as declared, since it may be in another
    file.
    """
    nodes = [node for node in document.definitions if not isinstance(node, ast.ExecutableDefinitionNode)]
    names = {node.name.value for node in nodes if isinstance(node, ast.TypeDefinitionNode)}
    definitions: list[ast.DefinitionNode] = []
    for node in nodes:
        if isinstance(node, ast.ObjectTypeExtensionNode) and node.name.value in set(ROOTS.values()) - names:
            names.add(node.name.value)
            node = ast.ObjectTypeDefinitionNode(
                name=node.name, interfaces=node.interfaces, directives=node.directives, fields=node.fields, loc=node.loc
            )
        definitions.append(node)
    source = document.loc.source.body if document.loc and definitions else ""
    for name in sorted(APPSYNC_SCALARS - names):
        if name in source:
            definitions.append(ast.ScalarTypeDefinitionNode(name=ast.NameNode(value=name), directives=()))
    return DocumentNode(definitions=tuple(definitions))


def _to_problem(error: GraphQLError) -> SyntaxProblem:
    position = Position(error.locations[0].line, error.locations[0].column) if error.locations else START
    message = re.sub("'([^']*)'", r"“\1”", error.message.removeprefix("Syntax Error: ").rstrip("."))
    return SyntaxProblem(position, (lower_first(message))[:300], _DEFAULT_FIX)


def _get_position(node: Node) -> Position:
    return Position(node.loc.start_token.line, node.loc.start_token.column) if node.loc else START


# --- what it says -----------------------------------------------------------------------------------------------------


def iter_operations(document: DocumentNode) -> Iterator[Operation]:
    """Yield the operations that a schema offers, then those that are written out."""
    for kind, field in iter_root_fields(document):
        yield Operation(
            kind,
            field.name.value,
            print_ast(field.type),
            _build_arguments(field.arguments or ()),
            _get_doc(field),
            _is_deprecated(field.directives or ()),
            _get_position(field),
        )
    for node in document.definitions:
        if isinstance(node, ast.OperationDefinitionNode):
            variables = node.variable_definitions or ()
            arguments = tuple(_build_argument(f"${variable.variable.name.value}", variable) for variable in variables)
            field_names = [
                selection.name.value
                for selection in node.selection_set.selections
                if isinstance(selection, ast.FieldNode)
            ]
            name = node.name.value if node.name else node.operation.value
            yield Operation(
                node.operation.value,
                name,
                ", ".join(field_names),
                arguments,
                _get_doc(node),
                at=_get_position(node),
                is_anonymous=not node.name,
            )


def list_queried_words(document: DocumentNode) -> set[str]:
    """Return the words of the written-out operations and fragments. The root fields that they use are among them."""
    texts = [print_ast(node) for node in document.definitions if isinstance(node, ast.ExecutableDefinitionNode)]
    return set(re.findall(r"\w+", " ".join(texts)))


def iter_root_fields(document: DocumentNode) -> Iterator[tuple[str, ast.FieldDefinitionNode]]:
    """Yield the fields of the query, mutation and subscription types, each with the kind of operation."""
    kinds = {name: kind for kind, name in get_root_names(document).items()}
    for node in document.definitions:
        if isinstance(node, _Object) and node.name.value in kinds:
            yield from ((kinds[node.name.value], field) for field in node.fields or ())


def get_root_names(document: DocumentNode) -> dict[str, str]:
    for node in document.definitions:
        if isinstance(node, ast.SchemaDefinitionNode):
            return {root.operation.value: root.type.name.value for root in node.operation_types}
    return ROOTS


def iter_types(document: DocumentNode) -> Iterator[Type]:
    """Yield the types of a schema in order, without the root types."""
    roots = set(get_root_names(document).values())
    for node in document.definitions:
        if isinstance(node, ast.TypeDefinitionNode) and node.name.value not in roots:
            yield Type(_get_kind(node), node.name.value, _build_fields(node), _list_values(node), _get_doc(node))


def _get_kind(node: ast.TypeDefinitionNode) -> str:
    return node.kind.removesuffix("_type_definition").replace("_object", "").replace("object", "type")


def _build_fields(node: ast.TypeDefinitionNode) -> tuple[Field, ...]:
    field_nodes: Iterable[ast.FieldDefinitionNode | ast.InputValueDefinitionNode] = getattr(node, "fields", None) or ()
    return tuple(
        Field(
            field.name.value,
            _format_type(field),
            _build_arguments(field.arguments or ()) if isinstance(field, ast.FieldDefinitionNode) else (),
            _get_doc(field),
            _is_deprecated(field.directives or ()),
        )
        for field in field_nodes
    )


def _format_type(node: ast.FieldDefinitionNode | ast.InputValueDefinitionNode) -> str:
    default = node.default_value if isinstance(node, ast.InputValueDefinitionNode) else None
    return print_ast(node.type) + (f" = {print_ast(default)}" if default is not None else "")


def _list_values(node: ast.TypeDefinitionNode) -> tuple[str, ...]:
    if isinstance(node, ast.EnumTypeDefinitionNode):
        return tuple(value.name.value for value in node.values or ())
    if isinstance(node, ast.UnionTypeDefinitionNode):
        return tuple(member.name.value for member in node.types or ())
    return ()


def _build_arguments(nodes: Iterable[ast.InputValueDefinitionNode]) -> tuple[Argument, ...]:
    return tuple(_build_argument(node.name.value, node) for node in nodes)


def _build_argument(name: str, node: ast.InputValueDefinitionNode | ast.VariableDefinitionNode) -> Argument:
    default = print_ast(node.default_value) if node.default_value else ""
    return Argument(name, print_ast(node.type), default, _get_doc(node))


def _get_doc(node: Node) -> str:
    description = getattr(node, "description", None)
    return description.value.strip() if isinstance(description, ast.StringValueNode) else ""


def _is_deprecated(directives: Iterable[ast.DirectiveNode]) -> bool:
    return any(directive.name.value == "deprecated" for directive in directives)


def format_signature(operation: Operation) -> str:
    """Return the signature of an operation, such as `article(id: ID!): Article`."""
    arguments = ", ".join(f"{argument.name}: {argument.type}" for argument in operation.arguments)
    return f"{operation.name}{f'({arguments})' if arguments else ''}: {operation.returns}"


def get_type_name(type_: ast.TypeNode) -> str:
    """Return the name of the innermost type, which is Article for `[Article!]!`."""
    while not isinstance(type_, ast.NamedTypeNode):
        type_ = type_.type  # type: ignore[attr-defined]
    return type_.name.value
