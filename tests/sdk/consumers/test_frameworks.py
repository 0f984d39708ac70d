"""What only Django, SQLAlchemy and asyncio have: hooks, objects, and cancellation."""

import asyncio
from contextlib import suppress

import anyio
import psycopg
import pytest
from django.db import IntegrityError, connection, connections, transaction
from django.db.utils import ConnectionHandler
from integration_registry import Message, OfflineRegistry, schema
from opentelemetry.instrumentation.dbapi import instrument_connection
from sqlalchemy import NullPool, create_engine, event, text
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine
from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column, scoped_session, sessionmaker

from registry.models import Person
from tests.sdk.consumers.ledger import CASES

INSERT = "INSERT INTO effects VALUES ('plain')"


class Base(DeclarativeBase):
    pass


class Effect(Base):
    __tablename__ = "effects"
    event: Mapped[str] = mapped_column(primary_key=True)


def build_message(topic="orders"):
    return Message(topic, {}, message_id="e-1")


@pytest.fixture
def consumer():
    integration = OfflineRegistry({"shop": {"topics": CASES["topics"]}}).integration("shop")
    return integration.consumer("billing", CASES["topics"])


@pytest.fixture
def receive(consumer):
    return lambda database, handler, topic="orders": consumer.receive(database, build_message(topic), handler)


@pytest.fixture
def shop(ledger, django_db_blocker):
    """A Django connection under another alias than the default."""
    options = {name.upper(): part for name, part in ledger.address.items()}
    databases = {"default": {}, "shop": {"ENGINE": "django.db.backends.postgresql", **options}}
    connections["shop"] = ConnectionHandler(databases)["shop"]
    with django_db_blocker.unblock():
        yield connections["shop"]
        connections["shop"].close()
    del connections["shop"]


@pytest.fixture
def engine(ledger, postgres_url):
    return create_engine(postgres_url.replace(":", "+psycopg:", 1), poolclass=NullPool)


def fail(*_):
    raise LookupError("no such customer")


def insert(database):
    database.cursor().execute(INSERT)


def add_effect(session):
    session.add(Effect(event="plain"))


@pytest.mark.long("sdks")
def test_on_commit_runs_once_and_sees_the_effect(receive, shop, ledger):
    seen_effects = []

    def work(database):
        insert(database)
        database.on_commit(lambda: seen_effects.append(ledger.count_effects("plain")))

    handlers = (lambda database: fail(work(database)), work, work)
    assert [receive(shop, handler).reason for handler in handlers] == ["retry", "done", "duplicate"]
    assert seen_effects == [1]


def test_a_failing_on_commit_is_done(receive, shop, caplog):
    answer = receive(shop, lambda _: shop.on_commit(fail))
    assert (answer.reason, type(answer.error)) == ("done", LookupError)
    assert "a hook failed after the commit" in caplog.text


def test_without_signed_tries_a_failing_hook_is_done_too(receive, shop):
    assert receive(shop, lambda _: shop.on_commit(fail), "notes").reason == "done"
    assert receive(shop, insert, "notes").reason == "duplicate"


@pytest.mark.parametrize(("ending", "reason"), [("commit", "retry"), ("close", "database_unavailable")])
def test_a_django_handler_cannot_end_the_transaction(receive, shop, ledger, ending, reason):
    assert receive(shop, lambda _: (insert(shop), getattr(shop, ending)())).reason == reason
    assert (receive(shop, insert).reason, ledger.count_effects("plain")) == ("done", 1)


def test_a_raw_rollback_behind_django_is_noticed(receive, shop, ledger):
    assert receive(shop, lambda _: (shop.cursor().execute("ROLLBACK"), insert(shop))).reason == "retry"
    assert ledger.count_effects("plain") == 0


def test_django_reconnects_after_losing_an_idle_connection(receive, shop, ledger):
    shop.ensure_connection()
    ledger.execute("SELECT pg_terminate_backend(%s, 5000)", [shop.connection.info.backend_pid])
    assert receive(shop, insert).reason == "database_unavailable"
    assert receive(shop, insert).reason == "done"


def test_django_without_autocommit_is_refused(receive, shop):
    shop.set_autocommit(False)
    with pytest.raises(RuntimeError, match="autocommit is off"):
        receive(shop, insert)


def test_a_refusal_leaves_the_open_transaction_alone(receive, shop, engine, ledger):
    with transaction.atomic("shop"), Session(engine) as session, session.begin():
        insert(shop)
        add_effect(session)
        for database in (shop, session):
            with pytest.raises(RuntimeError, match="a transaction is open"):
                receive(database, fail)
    assert ledger.count_effects("plain") == 2


def test_models_work_also_inside_djangos_test_case(receive, db, as_owner):
    def create_twice(_):
        with suppress(IntegrityError):
            Person.objects.create(username="kim")
            Person.objects.create(username="kim")

    connection.cursor().execute(schema())
    assert "caught a database error" in str(receive(connection, create_twice).error)
    assert not Person.objects.filter(username="kim").exists()
    assert receive(connection, lambda _: Person.objects.get_or_create(username="kim")).reason == "done"


def test_a_session_commits_savepoints_but_not_the_transaction(receive, engine, ledger):
    def use_savepoint(session):
        with session.begin_nested():
            add_effect(session)

    session = scoped_session(sessionmaker(engine))
    for prepare in (add_effect, lambda _: session.begin_nested(), lambda _: session.rollback()):
        answer = receive(session, lambda own, prepare=prepare: (prepare(own), own.commit()))
        assert (answer.reason, "must not commit" in str(answer.error)) == ("retry", True)
    session.commit()
    assert (receive(session, use_savepoint).reason, ledger.count_effects("plain")) == ("done", 1)


@pytest.mark.parametrize(("hook", "reasons"), [("before_commit", "retry done"), ("after_commit", "done duplicate")])
def test_a_failing_hook_of_a_session(receive, engine, ledger, hook, reasons):
    with Session(engine) as session:
        event.listen(session, hook, fail)
        first = receive(session, add_effect)
        event.remove(session, hook, fail)
        assert [first.reason, receive(session, add_effect).reason] == reasons.split()
    assert ledger.count_effects("plain") == 1


def test_sessions_that_would_not_commit_or_roll_back_are_refused(receive, engine):
    with engine.begin() as outer, pytest.raises(RuntimeError, match="a transaction is open"):
        receive(Session(outer), add_effect)
    for own_engine in (engine, create_engine("sqlite://", poolclass=NullPool)):
        with pytest.raises(RuntimeError, match="AUTOCOMMIT"):
            receive(Session(own_engine.execution_options(isolation_level="AUTOCOMMIT")), add_effect)
    with pytest.raises(TypeError, match="Engine is not supported"):
        receive(engine, add_effect)


def test_a_session_on_sqlite(receive, tmp_path):
    with Session(create_engine(f"sqlite:///{tmp_path}/shop", poolclass=NullPool)) as session:
        session.execute(text(schema()))
        session.commit()
        assert [receive(session, handler).reason for handler in (fail, id, id)] == ["retry", "done", "duplicate"]


def test_a_traced_connection_shares_its_ids_with_a_plain_one(receive, ledger, postgres_url):
    with psycopg.connect(postgres_url) as database:
        assert receive(instrument_connection("shop", database, "postgresql"), insert).reason == "done"
        assert receive(database, fail).reason == "duplicate"


@pytest.mark.parametrize("time_limit", ["asyncio", "anyio"])
@pytest.mark.parametrize("waits_in", ["python", "database"])
@pytest.mark.parametrize("driver", ["plain", "psycopg", "asyncpg"])
def test_cancellation_rolls_back(consumer, ledger, postgres_url, driver, waits_in, time_limit):
    as_statement = str if driver == "plain" else text

    async def connect():
        if driver == "plain":
            return await psycopg.AsyncConnection.connect(postgres_url)
        return AsyncSession(create_async_engine(postgres_url.replace(":", f"+{driver}:", 1), poolclass=NullPool))

    async def work(database):
        await database.execute(as_statement(INSERT))

    async def deliver_and_cancel(database):
        task = asyncio.current_task()
        assert task

        async def hang(_):
            await work(database)
            asyncio.get_running_loop().call_later(0.05, scope.cancel if time_limit == "anyio" else task.cancel)
            await (asyncio.sleep(30) if waits_in == "python" else database.execute(as_statement("SELECT pg_sleep(1)")))

        with suppress(asyncio.CancelledError), anyio.CancelScope() as scope:
            return await consumer.receive_async(database, build_message(), hang)

    async def run():
        async with await connect() as first, await connect() as second, asyncio.timeout(20):
            assert await asyncio.create_task(deliver_and_cancel(first)) is None
            return await consumer.receive_async(second, build_message(), work)

    assert (asyncio.run(run()).reason, ledger.count_effects("plain")) == ("done", 1)


READ_ONLY = "SET default_transaction_read_only = on"


def list_reasons(consumer, database):
    message = build_message()
    return [consumer.receive(database, message, id).reason for _ in range(2)]


def test_django_leaves_a_read_only_database(consumer, shop):
    shop.cursor().execute(READ_ONLY)
    assert list_reasons(consumer, shop) == ["database_unavailable", "done"]


def test_a_pool_of_sqlalchemy_leaves_a_read_only_database(consumer, engine):
    pooled = create_engine(engine.url)
    with pooled.begin() as first:
        first.exec_driver_sql(READ_ONLY)
    with Session(pooled) as session:
        assert list_reasons(consumer, session) == ["database_unavailable", "done"]
    pooled.dispose()


@pytest.mark.long("sdks")
def test_an_asynchronous_pool_leaves_a_read_only_database(consumer, engine):
    async def receive_twice():
        pooled = create_async_engine(engine.url)
        async with pooled.begin() as first:
            await first.exec_driver_sql(READ_ONLY)
        message = build_message()
        async with AsyncSession(pooled) as session:
            reasons = [(await consumer.receive_async(session, message, id)).reason for _ in range(2)]
        await pooled.dispose()
        return reasons

    assert asyncio.run(receive_twice()) == ["database_unavailable", "done"]
