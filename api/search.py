"""Search over all contents of the registry."""

from rest_framework.request import Request

from api import query_params, shapes
from api.auth import get_person
from api.endpoints import Endpoint, build_integration_url
from api.openapi_decorators import describe, query_parameter
from registry.models import DeadLetterSource, Revision
from registry.search import finder, question
from registry.search.fragments import Marked

PARAMETERS = (
    query_parameter(
        "q",
        'Words that must all occur, "phrases", -without, and filters: '
        + ", ".join(f"{name}:{'|'.join(values) or '<slug>'}" for name, values in question.FILTERS.items()),
    ),
    query_parameter("size", f"Results per kind, from 1 to {finder.MAX_OF_ONE_KIND}; {finder.PER_KIND} by default."),
)


class Search(Endpoint):
    @describe(shapes.SearchAnswer, "invalid", parameters=PARAMETERS, operation_id="search")
    def get(self, request: Request) -> shapes.SearchAnswer:
        """Search integrations and their latest documents, the catalog, people, versions, releases and the audit log.

        `q` never causes an error. Filters that were not recognized are listed in `problems`.
        """
        params = query_params.parse(request, {"q": (), "size": ()})
        size = query_params.parse_size(params["size"], default=finder.PER_KIND, limit=finder.MAX_OF_ONE_KIND)
        results = finder.find(question.parse(params["q"]), by=get_person(request), per_kind=size)
        return shapes.SearchAnswer(
            groups=[
                shapes.Hits.from_attributes(group, items=list(map(_serialize_hit, group.hits)))
                for group in results.groups
            ],
            instead={word: list(near) for word, near in results.instead.items()},
            problems=list(results.question.problems),
            took_too_long=results.took_too_long,
        )


def _serialize_hit(hit: finder.Hit) -> shapes.Hit:
    return shapes.Hit(
        title=_strip_marks(hit.title),
        where=list(hit.where),
        slug=hit.slug,
        pointer=hit.pointer,
        field=hit.label,
        fragment=_strip_marks(hit.fragment),
        url=_build_url(hit),
    )


def _build_url(hit: finder.Hit) -> str | None:
    # An "act" is a hit in the audit log.
    if hit.kind in ("system", "team", "environment", "tag", "person", "act") or isinstance(hit.row, DeadLetterSource):
        return None
    version = f"/revisions/{hit.row.version}" if isinstance(hit.row, Revision) else ""
    return build_integration_url(hit.slug) + version


def _strip_marks(marked: Marked) -> str:
    return "".join(part for part, _ in marked)
