SET LOCAL check_function_bodies = false;

CREATE EXTENSION IF NOT EXISTS btree_gin WITH SCHEMA public;

CREATE EXTENSION IF NOT EXISTS pg_trgm WITH SCHEMA public;

CREATE EXTENSION IF NOT EXISTS unaccent WITH SCHEMA public;

CREATE FUNCTION public.registry_announce_event_writer() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'public', 'pg_temp'
    AS $$
BEGIN
    IF current_setting('registry.writes_events', true) IS DISTINCT FROM 'yes' THEN
        PERFORM pg_advisory_xact_lock_shared((25974::bigint << 48) + (SELECT coalesce(max(id), 0) FROM registry_event));
        PERFORM set_config('registry.writes_events', 'yes', true);
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.registry_apply_handover() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    successor text;
BEGIN
    SELECT team_slug INTO successor FROM registry_handover
    WHERE integration_id = (SELECT integration_id FROM registry_revision WHERE id = NEW.revision_id)
        AND system_slug = NEW.system_slug AND named_team_slug = NEW.team_slug;
    IF FOUND THEN
        NEW.named_team_slug := NEW.team_slug;
        NEW.team_slug := successor;
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.registry_comment_guard() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    kept registry_comment := NEW;
BEGIN
    kept.outcome := OLD.outcome;
    kept.decided_at := OLD.decided_at;
    kept.decided_by_id := OLD.decided_by_id;
    IF OLD.outcome <> '' OR kept IS DISTINCT FROM OLD THEN
        RAISE EXCEPTION 'comment_never_changes: a proposal can only be decided, once'
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'comment_never_changes';
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.registry_copy_live_values() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    SELECT (array_agg(coalesce(array_position(ARRAY['low', 'medium', 'high', 'critical'], criticality), 0)
            ORDER BY is_production DESC, position, slug, period_id))[1],
        coalesce(bool_or(type <> NEW.type OR criticality <> NEW.criticality), false)
    INTO NEW.main_criticality_rank, NEW.has_other_live_values
    FROM (
        SELECT period.id AS period_id, is_production, position, slug,
            coalesce(document -> 'overview' ->> 'type', '') AS type,
            coalesce(document -> 'overview' ->> 'criticality', '') AS criticality
        FROM registry_liveperiod period
        JOIN registry_environment environment ON environment.id = period.environment_id
        JOIN registry_revision revision ON revision.id = period.revision_id
        WHERE period.integration_id = NEW.id AND ended_at IS NULL) live;
    NEW.main_criticality_rank := coalesce(NEW.main_criticality_rank, NEW.criticality_rank);
    RETURN NEW;
END $$;

CREATE FUNCTION public.registry_count_token_change() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE registry_tokenchanges SET number = number + 1;
    RETURN NULL;
END $$;

CREATE FUNCTION public.registry_delete_reviews_of_proposal(proposal bigint) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
DECLARE
    drafts bigint[] := ARRAY(SELECT id FROM registry_revision WHERE integration_id = proposal FOR UPDATE);
    reviews bigint[] := ARRAY(SELECT id FROM registry_review WHERE integration_id = proposal);
BEGIN
    IF EXISTS (SELECT FROM registry_revision WHERE integration_id = proposal AND state <> 'draft') THEN
        RAISE EXCEPTION 'review_stays: the integration is in review or was approved'
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'review_stays';
    END IF;
    PERFORM set_config('registry.deleting', 'proposal', true);
    DELETE FROM registry_comment WHERE thread_id IN (SELECT id FROM registry_thread WHERE revision_id = ANY(drafts));
    DELETE FROM registry_thread WHERE revision_id = ANY(drafts);
    DELETE FROM registry_nudge WHERE review_id = ANY(reviews);
    DELETE FROM registry_reviewcheck WHERE review_id = ANY(reviews);
    DELETE FROM registry_signoff WHERE review_id = ANY(reviews);
    DELETE FROM registry_review WHERE id = ANY(reviews);
    PERFORM set_config('registry.deleting', '', true);
END $$;

CREATE FUNCTION public.registry_description_guard() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF EXISTS (SELECT FROM public.registry_revision WHERE id IN (OLD.revision_id, NEW.revision_id) AND state <> 'draft') THEN
        RAISE EXCEPTION 'description_changes_in_drafts_only: the version is in review or approved'
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'description_changes_in_drafts_only';
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.registry_end_live_periods() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
BEGIN
    UPDATE registry_liveperiod SET ended_at = greatest(NEW.updated_at, started_at)
    WHERE integration_id = NEW.id AND ended_at IS NULL;
    RETURN NULL;
END $$;

CREATE FUNCTION public.registry_event_chain() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
DECLARE
    head registry_chainhead;
BEGIN
    INSERT INTO registry_chainhead (chain, sequence, hash) VALUES (NEW.chain, 0, '') ON CONFLICT DO NOTHING;
    SELECT * INTO STRICT head FROM registry_chainhead WHERE chain = NEW.chain FOR UPDATE;
    NEW.sequence := head.sequence + 1;
    NEW.previous_hash := head.hash;
    NEW.at := clock_timestamp();
    NEW.hash := encode(sha256(convert_to(registry_length_safe(
        NEW.previous_hash,
        NEW.chain,
        NEW.sequence::text,
        to_char(NEW.at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"'),
        coalesce(NEW.actor_id::text, ''),
        NEW.actor_name,
        NEW.origin_ip,
        NEW.request_id,
        NEW.kind,
        NEW.subject,
        NEW.data
    ), 'UTF8')), 'hex');
    UPDATE registry_chainhead SET sequence = NEW.sequence, hash = NEW.hash WHERE chain = NEW.chain;
    RETURN NEW;
END $$;

CREATE FUNCTION public.registry_is_archived(text, bigint) RETURNS boolean
    LANGUAGE sql STABLE
    AS $_$
    SELECT EXISTS (SELECT FROM public.registry_chaincheckpoint WHERE chain = $1 AND sequence >= $2)
$_$;

CREATE FUNCTION public.registry_length_safe(VARIADIC fields text[]) RETURNS text
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$
    SELECT string_agg(octet_length(field) || ':' || field, '' ORDER BY place)
    FROM unnest(fields) WITH ORDINALITY AS each (field, place)
$$;

CREATE FUNCTION public.registry_letter_may_become(was text, became text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT CASE was
        WHEN 'open' THEN became IN ('queued', 'parked', 'archived', 'discarded', 'expired', 'uncertain')
        WHEN 'queued' THEN became IN ('publishing', 'open', 'uncertain', 'expired')
        WHEN 'publishing' THEN became IN ('published', 'open', 'uncertain')
        WHEN 'published' THEN became IN ('resolved', 'presumed_resolved', 'returned', 'uncertain')
        WHEN 'uncertain' THEN became IN
            ('publishing', 'open', 'published', 'resolved', 'returned', 'archived', 'discarded', 'expired',
            'presumed_resolved')
        WHEN 'presumed_resolved' THEN became IN ('resolved', 'returned', 'open')
        WHEN 'parked' THEN became IN ('open', 'archived', 'discarded', 'expired')
        WHEN 'archived' THEN became IN ('open', 'discarded', 'expired')
        WHEN 'resolved' THEN became = 'returned'
        ELSE false
    END
$$;

CREATE FUNCTION public.registry_letter_moves() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF TG_OP = 'INSERT' THEN
        INSERT INTO registry_lettermove (letter_id, version, was, became, at, by_id, why)
            VALUES (NEW.id, NEW.version, '', NEW.state, NEW.moved_at, NEW.moved_by_id, NEW.why);
        RETURN NULL;
    END IF;
    IF NEW.source_id <> OLD.source_id OR NEW.identity <> OLD.identity OR NEW.id_kind <> OLD.id_kind
        OR NEW.size <> OLD.size OR NEW.harvested_at <> OLD.harvested_at THEN
        RAISE EXCEPTION 'letter_stays_what_it_is' USING ERRCODE = 'integrity_constraint_violation',
            CONSTRAINT = 'letter_stays_what_it_is';
    END IF;
    IF NEW.state = OLD.state THEN
        RETURN NULL;
    END IF;
    IF NOT registry_letter_may_become(OLD.state, NEW.state) OR NEW.version <> OLD.version + 1 THEN
        RAISE EXCEPTION 'letter_moves_as_it_may: % to %, version % to %', OLD.state, NEW.state, OLD.version, NEW.version
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'letter_moves_as_it_may';
    END IF;
    INSERT INTO registry_lettermove (letter_id, version, was, became, at, by_id, why)
        VALUES (NEW.id, NEW.version, OLD.state, NEW.state, NEW.moved_at, NEW.moved_by_id, NEW.why);
    RETURN NULL;
END $$;

CREATE FUNCTION public.registry_letter_words() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    INSERT INTO registry_letterwords (letter_id, source_id, words) VALUES (NEW.id, NEW.source_id,
        concat_ws(E'\n', NEW.error_class, NEW.reason, NEW.message, NEW.wire_id, NEW.ordering_key))
    ON CONFLICT (letter_id) DO UPDATE SET words = EXCLUDED.words;
    RETURN NULL;
END $$;

CREATE FUNCTION public.registry_mark_unnamed_files() RETURNS void
    LANGUAGE sql
    SET search_path TO 'public', 'pg_temp'
    AS $_$
    WITH named AS MATERIALIZED (
        SELECT jsonb_path_query(document, '$.attachments[*].sha256') #>> '{}' AS sha256 FROM registry_revision
        UNION SELECT jsonb_path_query(document, '$.attachments[*].sha256') #>> '{}' FROM registry_review)
    UPDATE registry_attachedfile file SET unnamed_since = CASE WHEN unnamed_since IS NULL THEN now() END
    WHERE (unnamed_since IS NULL) <> (file.sha256 IN (SELECT sha256 FROM named WHERE sha256 IS NOT NULL))
$_$;

CREATE FUNCTION public.registry_override_guard() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    kept registry_override := NEW;
BEGIN
    IF OLD.ended_at IS NULL THEN
        kept.ended_at := OLD.ended_at;
        kept.ended_by_id := OLD.ended_by_id;
        kept.end_note := OLD.end_note;
        IF OLD.reminded_at IS NULL THEN kept.reminded_at := NULL; END IF;
    ELSIF OLD.reviewed_at IS NULL THEN
        kept.reviewed_at := OLD.reviewed_at;
        kept.reviewed_by_id := OLD.reviewed_by_id;
        kept.review_note := OLD.review_note;
        kept.is_reviewed_alone := OLD.is_reviewed_alone;
    END IF;
    IF kept IS DISTINCT FROM OLD THEN
        RAISE EXCEPTION 'override_never_changes: it can only be ended, and then be reviewed, once each'
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'override_never_changes';
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.registry_refresh_live_values() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE registry_integration SET main_criticality_rank = DEFAULT WHERE id = NEW.integration_id;
    RETURN NULL;
END $$;

CREATE FUNCTION public.registry_refuse() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    RAISE EXCEPTION '%: % on % is refused', TG_ARGV[0], TG_OP, TG_TABLE_NAME
        USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = TG_ARGV[0];
END $$;

CREATE FUNCTION public.registry_release_counter_guard() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NEW.number < OLD.number OR NEW.epoch < OLD.epoch THEN
        RAISE EXCEPTION 'release_counter_only_grows: % cannot become %', OLD.number, NEW.number
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'release_counter_only_grows';
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.registry_remove_unnamed_files() RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
DECLARE
    cutoff timestamptz := now() - interval '30 days';
BEGIN
    IF EXISTS (SELECT FROM registry_attachedfile WHERE unnamed_since < cutoff) THEN
        -- Waits for transactions that are attaching a file, which may be one of these.
        LOCK TABLE registry_attachedfile IN SHARE ROW EXCLUSIVE MODE;
    END IF;
    IF EXISTS (SELECT FROM registry_attachedfile) THEN
        PERFORM registry_mark_unnamed_files();
        DELETE FROM registry_attachedfile WHERE unnamed_since < cutoff;
    END IF;
END $$;

CREATE FUNCTION public.registry_review_guard() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    kept registry_review := NEW;
BEGIN
    kept.state := OLD.state;
    kept.ended_at := OLD.ended_at;
    kept.ended_by_id := OLD.ended_by_id;
    kept.outcome_note := OLD.outcome_note;
    kept.due_at := OLD.due_at;
    IF OLD.state <> 'open' OR kept IS DISTINCT FROM OLD THEN
        RAISE EXCEPTION 'review_is_frozen: only an open review may end, and nothing else of it changes'
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'review_is_frozen';
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.registry_revision_guard() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    kept registry_revision;
BEGIN
    IF NEW.id <> OLD.id OR NEW.integration_id <> OLD.integration_id OR NEW.number <> OLD.number THEN
        RAISE EXCEPTION 'revision_identity_is_fixed: a revision keeps its integration and number'
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'revision_identity_is_fixed';
    END IF;
    IF NEW.state <> OLD.state AND (OLD.state, NEW.state) NOT IN (
        ('draft', 'in_review'), ('draft', 'discarded'), ('in_review', 'draft'), ('in_review', 'approved'), ('approved', 'superseded')
    ) THEN
        RAISE EXCEPTION 'revision_state_moves_on: % cannot become %', OLD.state, NEW.state
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'revision_state_moves_on';
    END IF;
    IF OLD.state IN ('approved', 'superseded', 'discarded') THEN
        kept := NEW;
        kept.state := OLD.state;
        IF kept IS DISTINCT FROM OLD THEN
            RAISE EXCEPTION 'revision_approved_never_changes: version %.%', OLD.major, OLD.minor
                USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'revision_approved_never_changes';
        END IF;
    END IF;
    IF OLD.state = 'in_review' AND (
        NEW.document IS DISTINCT FROM OLD.document OR NEW.content_hash <> OLD.content_hash
        OR NEW.section_hashes IS DISTINCT FROM OLD.section_hashes OR NEW.format <> OLD.format
    ) THEN
        RAISE EXCEPTION 'revision_in_review_is_frozen: version %.%', OLD.major, OLD.minor
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'revision_in_review_is_frozen';
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.registry_sign_off_guard() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    kept registry_signoff := NEW;
BEGIN
    kept.voided_at := OLD.voided_at;
    kept.void_reason := OLD.void_reason;
    IF NEW.voided_at IS NOT NULL THEN
        kept.is_withdrawn := OLD.is_withdrawn;
    END IF;
    IF OLD.voided_at IS NOT NULL OR kept IS DISTINCT FROM OLD THEN
        RAISE EXCEPTION 'sign_off_never_changes: it can only be voided, once'
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'sign_off_never_changes';
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.registry_start_live_period() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
DECLARE
    moment timestamptz;
BEGIN
    IF TG_TABLE_NAME = 'registry_release' THEN
        moment := NEW.released_at;
        UPDATE registry_liveperiod SET ended_at = greatest(moment, started_at)
        WHERE integration_id = NEW.integration_id AND environment_id = NEW.environment_id
            AND ended_at IS NULL AND revision_id <> NEW.revision_id;
    ELSE
        moment := NEW.started_at;
    END IF;
    INSERT INTO registry_liveperiod (integration_id, environment_id, revision_id, started_at)
    SELECT id, NEW.environment_id, NEW.revision_id, moment FROM registry_integration
    WHERE id = NEW.integration_id AND state <> 'retired'
    ON CONFLICT DO NOTHING;
    RETURN NULL;
END $$;

CREATE FUNCTION public.registry_sum_up_release() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
BEGIN
    
    INSERT INTO registry_releasedversion AS known
        (integration_id, environment_id, revision_id, last_number, withdrawal_number)
    SELECT release.integration_id, release.environment_id, effect.revision_id, max(last_number), max(withdrawal_number)
    FROM registry_release release, LATERAL (
        SELECT release.revision_id, release.number AS last_number, 0 AS withdrawal_number
        UNION ALL
        SELECT replaced.id, 0, release.number
        FROM (SELECT id, revision_id FROM registry_release
            WHERE integration_id = release.integration_id AND environment_id = release.environment_id
                AND number < release.number ORDER BY number DESC LIMIT 1) previous
        LEFT JOIN registry_rollout rollout ON rollout.release_id = previous.id AND release.kind = 'rolled_back'
        JOIN registry_revision replaced ON replaced.id IN (previous.revision_id, rollout.revision_id)
        WHERE replaced.number > (SELECT number FROM registry_revision WHERE id = release.revision_id)
    ) effect
    WHERE release.id = NEW.id GROUP BY 1, 2, 3
    ON CONFLICT (revision_id, environment_id) DO UPDATE SET
        last_number = greatest(known.last_number, excluded.last_number),
        withdrawal_number = greatest(known.withdrawal_number, excluded.withdrawal_number)
;
    RETURN NULL;
END $$;

CREATE TABLE public.account_emailaddress (
    id integer NOT NULL,
    email character varying(254) NOT NULL,
    verified boolean NOT NULL,
    "primary" boolean NOT NULL,
    user_id bigint NOT NULL
);

ALTER TABLE public.account_emailaddress ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.account_emailaddress_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.account_emailconfirmation (
    id integer NOT NULL,
    created timestamp with time zone NOT NULL,
    sent timestamp with time zone,
    key character varying(64) NOT NULL,
    email_address_id integer NOT NULL
);

ALTER TABLE public.account_emailconfirmation ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.account_emailconfirmation_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.django_admin_log (
    id integer NOT NULL,
    action_time timestamp with time zone NOT NULL,
    object_id text,
    object_repr character varying(200) NOT NULL,
    action_flag smallint NOT NULL,
    change_message text NOT NULL,
    content_type_id integer,
    user_id bigint NOT NULL,
    CONSTRAINT django_admin_log_action_flag_check CHECK ((action_flag >= 0))
);

ALTER TABLE public.django_admin_log ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.django_admin_log_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.django_session (
    session_key character varying(40) NOT NULL,
    session_data text NOT NULL,
    expire_date timestamp with time zone NOT NULL
);

CREATE TABLE public.registry_accesspolicy (
    id bigint NOT NULL,
    is_strict boolean NOT NULL,
    token_days smallint DEFAULT 30 NOT NULL,
    CONSTRAINT access_policy_once CHECK ((id = 1)),
    CONSTRAINT registry_accesspolicy_token_days_check CHECK ((token_days >= 0))
);

ALTER TABLE public.registry_accesspolicy ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_accesspolicy_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_alert (
    id bigint NOT NULL,
    fingerprint character varying(64) NOT NULL,
    name character varying(300) NOT NULL,
    severity character varying(50) NOT NULL,
    summary character varying(500) NOT NULL,
    started_at timestamp with time zone NOT NULL,
    ended_at timestamp with time zone,
    seen_at timestamp with time zone NOT NULL,
    environment_id bigint,
    integration_id bigint NOT NULL,
    is_reported boolean DEFAULT true NOT NULL,
    polled_at timestamp with time zone,
    silenced_until timestamp with time zone,
    is_inhibited boolean DEFAULT false NOT NULL,
    labeled_environment text DEFAULT ''::text NOT NULL,
    labels jsonb DEFAULT '{}'::jsonb NOT NULL,
    returns_at timestamp with time zone,
    lost_at timestamp with time zone,
    CONSTRAINT alert_ends_after_start CHECK (((ended_at IS NULL) OR (ended_at >= started_at)))
);

ALTER TABLE public.registry_alert ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_alert_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_alertingtoken (
    id bigint NOT NULL,
    purpose character varying(10) NOT NULL,
    used_at timestamp with time zone NOT NULL,
    token_id bigint NOT NULL
);

ALTER TABLE public.registry_alertingtoken ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_alertingtoken_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_alertmanager (
    id bigint NOT NULL,
    url character varying(500) NOT NULL,
    username character varying(200) NOT NULL,
    sealed_secret text NOT NULL,
    tenant_header character varying(100) NOT NULL,
    tenant character varying(200) NOT NULL,
    authority text NOT NULL,
    changed_at timestamp with time zone NOT NULL,
    read_at timestamp with time zone,
    problem character varying(500) NOT NULL,
    common_routes jsonb NOT NULL,
    silences jsonb NOT NULL,
    environment_id bigint NOT NULL,
    hidden_webhooks jsonb DEFAULT '[]'::jsonb NOT NULL,
    inhibitions jsonb DEFAULT '[]'::jsonb NOT NULL,
    has_counters boolean DEFAULT true NOT NULL,
    notification_counts jsonb DEFAULT '[]'::jsonb NOT NULL,
    own_receivers jsonb DEFAULT '[]'::jsonb NOT NULL,
    cluster_doubt character varying(200) DEFAULT ''::character varying NOT NULL,
    CONSTRAINT alertmanager_has_url CHECK ((NOT ((url)::text = ''::text)))
);

ALTER TABLE public.registry_alertmanager ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_alertmanager_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_alerttest (
    id bigint NOT NULL,
    title text NOT NULL,
    labels jsonb NOT NULL,
    receivers text[] NOT NULL,
    sent_at timestamp with time zone NOT NULL,
    arrived_at timestamp with time zone,
    integration_id bigint NOT NULL,
    sent_by_id bigint NOT NULL
);

ALTER TABLE public.registry_alerttest ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_alerttest_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_announceddeprecation (
    id bigint NOT NULL,
    team_slug character varying(100) NOT NULL,
    provider_slug character varying(100) NOT NULL,
    route character varying(320) NOT NULL,
    sunset character varying(10) NOT NULL
);

ALTER TABLE public.registry_announceddeprecation ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_announceddeprecation_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_approvalrule (
    id bigint NOT NULL,
    name character varying(200) NOT NULL,
    weight integer NOT NULL,
    criticalities character varying(20)[] NOT NULL,
    types character varying(20)[] NOT NULL,
    touches character varying(30)[] NOT NULL,
    within character varying(30)[] NOT NULL,
    minimums jsonb NOT NULL,
    threads_block boolean NOT NULL,
    is_active boolean NOT NULL,
    systems character varying(100)[] DEFAULT '{}'::character varying(100)[] NOT NULL,
    tags character varying(50)[] DEFAULT '{}'::character varying(50)[] NOT NULL,
    teams character varying(100)[] DEFAULT '{}'::character varying(100)[] NOT NULL,
    classifications character varying(20)[] DEFAULT '{}'::character varying(20)[] NOT NULL,
    has_external_party boolean DEFAULT false NOT NULL,
    CONSTRAINT approval_rule_has_author_and_approver CHECK ((((minimums -> 'approver'::text) >= '1'::jsonb) AND ((minimums -> 'author'::text) = '1'::jsonb) AND (minimums ?& '{author,approver}'::text[]))),
    CONSTRAINT registry_approvalrule_weight_check CHECK ((weight >= 0))
);

ALTER TABLE public.registry_approvalrule ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_approvalrule_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_attachedfile (
    sha256 character varying(64) NOT NULL,
    content bytea NOT NULL,
    size integer NOT NULL,
    media_type character varying(40) NOT NULL,
    created_at timestamp with time zone NOT NULL,
    unnamed_since timestamp with time zone,
    CONSTRAINT attached_file_has_its_hash CHECK (((sha256)::text = encode(sha256(content), 'hex'::text))),
    CONSTRAINT registry_attachedfile_size_check CHECK ((size >= 0))
);

CREATE TABLE public.registry_authenticatorapp (
    id bigint NOT NULL,
    sealed_secret bytea NOT NULL,
    last_step bigint NOT NULL,
    created_at timestamp with time zone NOT NULL,
    person_id bigint NOT NULL
);

ALTER TABLE public.registry_authenticatorapp ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_authenticatorapp_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_broker (
    id bigint NOT NULL,
    slug character varying(100) NOT NULL,
    kind character varying(20) NOT NULL,
    url character varying(500) NOT NULL,
    credentials character varying(300) NOT NULL,
    created_at timestamp with time zone NOT NULL,
    is_active boolean NOT NULL,
    environment_id bigint NOT NULL,
    schema_registry_credentials character varying(300) DEFAULT ''::character varying NOT NULL,
    schema_registry_url character varying(500) DEFAULT ''::character varying NOT NULL,
    authority character varying(300) DEFAULT ''::character varying NOT NULL,
    client_certificate character varying(300) DEFAULT ''::character varying NOT NULL,
    client_key character varying(300) DEFAULT ''::character varying NOT NULL,
    token_scope character varying(300) DEFAULT ''::character varying NOT NULL,
    token_url character varying(500) DEFAULT ''::character varying NOT NULL,
    management_url character varying(500) DEFAULT ''::character varying NOT NULL,
    sealed_password text DEFAULT ''::text NOT NULL,
    username character varying(300) DEFAULT ''::character varying NOT NULL,
    CONSTRAINT broker_credentials_are_referred_to CHECK ((((credentials)::text = ''::text) OR ((credentials)::text ~ '^(env:[A-Za-z_][A-Za-z0-9_]*|file:/.+|aws:.+)$'::text))),
    CONSTRAINT broker_has_url CHECK ((NOT ((url)::text = ''::text))),
    CONSTRAINT broker_kind_known CHECK (((kind)::text = ANY (ARRAY[('rabbitmq'::character varying)::text, ('redis-streams'::character varying)::text, ('nats'::character varying)::text, ('kafka'::character varying)::text, ('sqs'::character varying)::text]))),
    CONSTRAINT broker_slug_is_plain CHECK (((slug)::text ~ '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$'::text))
);

ALTER TABLE public.registry_broker ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_broker_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_chaincheckpoint (
    id bigint NOT NULL,
    chain character varying(100) NOT NULL,
    sequence bigint NOT NULL,
    hash character varying(64) NOT NULL,
    archive_sha256 character varying(64) NOT NULL,
    key_id character varying(16) NOT NULL,
    signature character varying(88) NOT NULL,
    CONSTRAINT registry_chaincheckpoint_sequence_check CHECK ((sequence >= 0))
);

ALTER TABLE public.registry_chaincheckpoint ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_chaincheckpoint_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_chainhead (
    chain character varying(100) NOT NULL,
    sequence bigint NOT NULL,
    hash character varying(64) NOT NULL,
    CONSTRAINT registry_chainhead_sequence_check CHECK ((sequence >= 0))
);

CREATE TABLE public.registry_changeset (
    id bigint NOT NULL,
    title character varying(200) NOT NULL,
    reason text NOT NULL,
    recipe jsonb NOT NULL,
    created_at timestamp with time zone NOT NULL,
    submitted_at timestamp with time zone,
    author_id bigint NOT NULL,
    created_by_id bigint NOT NULL
);

ALTER TABLE public.registry_changeset ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_changeset_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_changesetentry (
    id bigint NOT NULL,
    edits jsonb NOT NULL,
    summary jsonb NOT NULL,
    preview jsonb NOT NULL,
    obstacle text NOT NULL,
    change_set_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    review_id bigint
);

ALTER TABLE public.registry_changesetentry ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_changesetentry_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_changesetrun (
    id bigint NOT NULL,
    action character varying(20) NOT NULL,
    origin jsonb NOT NULL,
    requested_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone,
    by_id bigint NOT NULL,
    change_set_id bigint NOT NULL,
    token_prefix character varying(12) DEFAULT ''::character varying NOT NULL
);

ALTER TABLE public.registry_changesetrun ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_changesetrun_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_changesetstep (
    id bigint NOT NULL,
    signed_arguments text NOT NULL,
    done_at timestamp with time zone,
    refusal text NOT NULL,
    entry_id bigint NOT NULL,
    run_id bigint NOT NULL
);

ALTER TABLE public.registry_changesetstep ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_changesetstep_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_comment (
    id bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    text text NOT NULL,
    proposes boolean NOT NULL,
    proposal jsonb,
    outcome character varying(10) NOT NULL,
    decided_at timestamp with time zone,
    by_id bigint NOT NULL,
    decided_by_id bigint,
    thread_id bigint NOT NULL,
    is_markdown boolean DEFAULT true NOT NULL,
    CONSTRAINT comment_decided_paired CHECK ((((decided_at IS NULL) AND (decided_by_id IS NULL)) OR ((decided_at IS NOT NULL) AND (decided_by_id IS NOT NULL)))),
    CONSTRAINT comment_outcome_exactly_when_decided CHECK ((((NOT ((outcome)::text = ''::text)) AND (decided_at IS NOT NULL)) OR (((outcome)::text = ''::text) AND (decided_at IS NULL)))),
    CONSTRAINT comment_outcome_of_a_proposal CHECK ((((outcome)::text = ''::text) OR proposes)),
    CONSTRAINT comment_says_something CHECK ((proposes OR ((proposal IS NULL) AND (NOT (text = ''::text)))))
);

ALTER TABLE public.registry_comment ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_comment_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_commentversion (
    id bigint NOT NULL,
    text text NOT NULL,
    at timestamp with time zone NOT NULL,
    comment_id bigint NOT NULL
);

ALTER TABLE public.registry_commentversion ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_commentversion_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_compatibility (
    id bigint NOT NULL,
    follows_0_4 boolean NOT NULL,
    has_binding_wider_checks boolean DEFAULT false NOT NULL,
    follows_0_6 boolean DEFAULT false NOT NULL,
    CONSTRAINT compatibility_once CHECK ((id = 1))
);

ALTER TABLE public.registry_compatibility ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_compatibility_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_consumerlag (
    id bigint NOT NULL,
    topic character varying(300) NOT NULL,
    consumer_group character varying(300) NOT NULL,
    messages bigint,
    counted_at timestamp with time zone NOT NULL,
    broker_id bigint NOT NULL,
    CONSTRAINT registry_consumerlag_messages_check CHECK ((messages >= 0))
);

ALTER TABLE public.registry_consumerlag ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_consumerlag_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_contribution (
    id bigint NOT NULL,
    first_at timestamp with time zone NOT NULL,
    person_id bigint NOT NULL,
    revision_id bigint NOT NULL
);

ALTER TABLE public.registry_contribution ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_contribution_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_customfield (
    id bigint NOT NULL,
    slug character varying(30) NOT NULL,
    name character varying(100) NOT NULL,
    subject character varying(20) NOT NULL,
    kind character varying(10) NOT NULL,
    choices character varying(300)[] NOT NULL,
    is_required boolean NOT NULL,
    description character varying(300) NOT NULL,
    CONSTRAINT custom_field_kind_known CHECK (((kind)::text = ANY (ARRAY[('text'::character varying)::text, ('choice'::character varying)::text, ('number'::character varying)::text, ('date'::character varying)::text, ('link'::character varying)::text]))),
    CONSTRAINT custom_field_slug_is_plain CHECK (((slug)::text ~ '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$'::text)),
    CONSTRAINT custom_field_subject_known CHECK (((subject)::text = ANY (ARRAY[('integration'::character varying)::text, ('system'::character varying)::text])))
);

ALTER TABLE public.registry_customfield ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_customfield_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_databasemark (
    id bigint NOT NULL,
    mark character varying(200) NOT NULL,
    since timestamp with time zone NOT NULL,
    CONSTRAINT one_mark CHECK ((id = 1))
);

ALTER TABLE public.registry_databasemark ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_databasemark_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_deadletter (
    id bigint NOT NULL,
    id_kind character varying(10) NOT NULL,
    identity character varying(500) NOT NULL,
    wire_id character varying(500) NOT NULL,
    ordering_key character varying(300) NOT NULL,
    state character varying(20) NOT NULL,
    version integer NOT NULL,
    moved_at timestamp with time zone NOT NULL,
    why character varying(500) NOT NULL,
    reason character varying(100) NOT NULL,
    error_class character varying(300) NOT NULL,
    message character varying(2000) NOT NULL,
    origin character varying(300) NOT NULL,
    attempts integer,
    event_type character varying(300) NOT NULL,
    content_type character varying(200) NOT NULL,
    schema_problem character varying(500),
    "position" character varying(200) NOT NULL,
    partition character varying(100) NOT NULL,
    size integer NOT NULL,
    facts jsonb NOT NULL,
    died_at timestamp with time zone NOT NULL,
    harvested_at timestamp with time zone NOT NULL,
    unsettled_count integer,
    redrive_count smallint NOT NULL,
    assignee_id bigint,
    moved_by_id bigint,
    parent_id bigint,
    root_id bigint,
    group_id bigint NOT NULL,
    source_id bigint NOT NULL,
    mark character varying(12) DEFAULT ''::character varying NOT NULL,
    sealed_wire_id bytea,
    origin_conflict character varying(300),
    differences text[] DEFAULT '{}'::text[] NOT NULL,
    is_stale boolean DEFAULT true NOT NULL,
    has_unread_fields boolean DEFAULT true NOT NULL,
    consumer character varying(300) DEFAULT ''::character varying NOT NULL,
    destination character varying(300) DEFAULT ''::character varying NOT NULL,
    stream_position character varying(300) DEFAULT ''::character varying NOT NULL,
    placed_at timestamp with time zone,
    is_result_unknown boolean DEFAULT false NOT NULL,
    envelope character varying(10) DEFAULT ''::character varying NOT NULL,
    twin_id bigint,
    is_origin_guessed boolean,
    is_reason_guessed boolean,
    settings_version integer DEFAULT 0 NOT NULL,
    assigned_at timestamp with time zone,
    is_sent_with_another boolean DEFAULT false NOT NULL,
    may_show_credentials boolean DEFAULT true NOT NULL,
    CONSTRAINT letter_has_wire_id CHECK ((NOT ((wire_id)::text = ''::text))),
    CONSTRAINT letter_identity_unless_weak CHECK (((((id_kind)::text = 'weak'::text) AND ((identity)::text = ''::text)) OR ((NOT ((id_kind)::text = 'weak'::text)) AND (NOT ((identity)::text = ''::text))))),
    CONSTRAINT letter_lineage_whole CHECK ((((parent_id IS NULL) AND (redrive_count = 0) AND (root_id IS NULL)) OR ((parent_id IS NOT NULL) AND (redrive_count >= 1) AND (root_id IS NOT NULL)))),
    CONSTRAINT registry_deadletter_attempts_check CHECK ((attempts >= 0)),
    CONSTRAINT registry_deadletter_redrive_count_check CHECK ((redrive_count >= 0)),
    CONSTRAINT registry_deadletter_settings_version_check CHECK ((settings_version >= 0)),
    CONSTRAINT registry_deadletter_size_check CHECK ((size >= 0)),
    CONSTRAINT registry_deadletter_unsettled_count_check CHECK ((unsettled_count >= 0)),
    CONSTRAINT registry_deadletter_version_check CHECK ((version >= 0))
);

ALTER TABLE public.registry_deadletter ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_deadletter_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_deadlettergroup (
    id bigint NOT NULL,
    key character varying(32) NOT NULL,
    error_class character varying(300) NOT NULL,
    reason character varying(100) NOT NULL,
    message character varying(300) NOT NULL,
    first_at timestamp with time zone NOT NULL,
    last_at timestamp with time zone NOT NULL,
    letters bigint NOT NULL,
    source_id bigint NOT NULL,
    example character varying(300) DEFAULT ''::character varying NOT NULL,
    location character varying(300) DEFAULT ''::character varying NOT NULL,
    merged_into_id bigint,
    open_letters bigint DEFAULT 0 NOT NULL,
    root_class character varying(300) DEFAULT ''::character varying NOT NULL,
    consumer character varying(300) DEFAULT ''::character varying NOT NULL,
    is_origin_guessed boolean,
    is_reason_guessed boolean,
    CONSTRAINT registry_deadlettergroup_letters_check CHECK ((letters >= 0)),
    CONSTRAINT registry_deadlettergroup_open_letters_check CHECK ((open_letters >= 0))
);

ALTER TABLE public.registry_deadlettergroup ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_deadlettergroup_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_deadlettersource (
    id bigint NOT NULL,
    topic character varying(300) NOT NULL,
    topic_kind character varying(20) NOT NULL,
    place character varying(300) NOT NULL,
    place_kind character varying(20) NOT NULL,
    mode character varying(10) NOT NULL,
    consented_at timestamp with time zone,
    masked character varying(200)[] NOT NULL,
    searchable character varying(200)[] NOT NULL,
    retention_days smallint NOT NULL,
    max_redrives smallint NOT NULL,
    unknown_policy character varying(10) NOT NULL,
    returns_within_seconds integer NOT NULL,
    is_active boolean NOT NULL,
    created_at timestamp with time zone NOT NULL,
    cursor text NOT NULL,
    harvested bigint NOT NULL,
    lease_until timestamp with time zone,
    fence bigint NOT NULL,
    sealed_key bytea NOT NULL,
    depth bigint,
    oldest_at timestamp with time zone,
    looked_at timestamp with time zone,
    trouble character varying(500) NOT NULL,
    skipped_at timestamp with time zone,
    broker_id bigint NOT NULL,
    consented_by_id bigint,
    integration_id bigint,
    open_since timestamp with time zone,
    generation integer NOT NULL,
    made_anew_at timestamp with time zone,
    read_through_at timestamp with time zone,
    origin_aliases character varying(200)[] DEFAULT '{}'::character varying(200)[] NOT NULL,
    partitioner character varying(10) DEFAULT 'original'::character varying NOT NULL,
    schemas_hash character varying(64) DEFAULT ''::character varying NOT NULL,
    error_class_header character varying(200) DEFAULT ''::character varying NOT NULL,
    error_message_header character varying(200) DEFAULT ''::character varying NOT NULL,
    is_regrouping boolean DEFAULT false NOT NULL,
    stack_header character varying(200) DEFAULT ''::character varying NOT NULL,
    readers jsonb DEFAULT '{}'::jsonb NOT NULL,
    readers_at timestamp with time zone,
    team_id bigint,
    id_header character varying(200) DEFAULT ''::character varying NOT NULL,
    origin_header character varying(200) DEFAULT ''::character varying NOT NULL,
    removed_headers character varying(200)[] DEFAULT '{}'::character varying(200)[] NOT NULL,
    attempts_header character varying(200) DEFAULT ''::character varying NOT NULL,
    consumer_header character varying(200) DEFAULT ''::character varying NOT NULL,
    event_type_header character varying(200) DEFAULT ''::character varying NOT NULL,
    failed_at_header character varying(200) DEFAULT ''::character varying NOT NULL,
    is_original_base64 boolean DEFAULT false NOT NULL,
    original_headers_field character varying(200) DEFAULT ''::character varying NOT NULL,
    original_key_field character varying(200) DEFAULT ''::character varying NOT NULL,
    original_message_field character varying(200) DEFAULT ''::character varying NOT NULL,
    collection_trouble character varying(500) DEFAULT ''::character varying NOT NULL,
    count_trouble character varying(500) DEFAULT ''::character varying NOT NULL,
    removes_mapped_fields boolean DEFAULT false NOT NULL,
    unrecognized_at timestamp with time zone,
    expiries_checked_at timestamp with time zone,
    expiring_queues character varying(300)[] DEFAULT '{}'::character varying(300)[] NOT NULL,
    reread_below bigint,
    settings_version integer DEFAULT 0 NOT NULL,
    CONSTRAINT registry_deadlettersource_depth_check CHECK ((depth >= 0)),
    CONSTRAINT registry_deadlettersource_fence_check CHECK ((fence >= 0)),
    CONSTRAINT registry_deadlettersource_generation_check CHECK ((generation >= 0)),
    CONSTRAINT registry_deadlettersource_harvested_check CHECK ((harvested >= 0)),
    CONSTRAINT registry_deadlettersource_max_redrives_check CHECK ((max_redrives >= 0)),
    CONSTRAINT registry_deadlettersource_retention_days_check CHECK ((retention_days >= 0)),
    CONSTRAINT registry_deadlettersource_returns_within_seconds_check CHECK ((returns_within_seconds >= 0)),
    CONSTRAINT registry_deadlettersource_settings_version_check CHECK ((settings_version >= 0)),
    CONSTRAINT source_consent CHECK ((((consented_at IS NULL) AND (consented_by_id IS NULL)) OR ((consented_at IS NOT NULL) AND (consented_by_id IS NOT NULL)))),
    CONSTRAINT source_has_one_owner CHECK ((((integration_id IS NOT NULL) AND (team_id IS NULL) AND (NOT ((topic)::text = ''::text))) OR ((integration_id IS NULL) AND (team_id IS NOT NULL) AND ((topic)::text = ''::text)))),
    CONSTRAINT source_has_place CHECK ((NOT ((place)::text = ''::text))),
    CONSTRAINT source_mode_known CHECK (((mode)::text = ANY (ARRAY[('counts'::character varying)::text, ('cursor'::character varying)::text, ('consume'::character varying)::text]))),
    CONSTRAINT source_partitioner_known CHECK (((partitioner)::text = ANY (ARRAY[('original'::character varying)::text, ('murmur2'::character varying)::text, ('crc32'::character varying)::text, ('fnv1a'::character varying)::text]))),
    CONSTRAINT source_reads_with_consent CHECK ((((mode)::text = 'counts'::text) OR (consented_at IS NOT NULL))),
    CONSTRAINT source_unknown_policy_known CHECK (((unknown_policy)::text = ANY (ARRAY[(''::character varying)::text, ('resend'::character varying)::text, ('hold'::character varying)::text])))
);

ALTER TABLE public.registry_deadlettersource ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_deadlettersource_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_delegation (
    id bigint NOT NULL,
    starts_at timestamp with time zone NOT NULL,
    ends_at timestamp with time zone NOT NULL,
    reason character varying(300) NOT NULL,
    created_at timestamp with time zone NOT NULL,
    revoked_at timestamp with time zone,
    delegate_id bigint NOT NULL,
    holder_id bigint NOT NULL,
    revoked_by_id bigint,
    announced_at timestamp with time zone,
    announced_obstacle text DEFAULT ''::text NOT NULL,
    CONSTRAINT delegation_ends_after_it_starts CHECK ((ends_at > starts_at)),
    CONSTRAINT delegation_is_to_another CHECK ((NOT (holder_id = delegate_id))),
    CONSTRAINT delegation_revoked_paired CHECK ((((revoked_at IS NULL) AND (revoked_by_id IS NULL)) OR ((revoked_at IS NOT NULL) AND (revoked_by_id IS NOT NULL))))
);

ALTER TABLE public.registry_delegation ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_delegation_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_delivery (
    id bigint NOT NULL,
    event_id character varying(64) NOT NULL,
    kind character varying(60) NOT NULL,
    body text NOT NULL,
    state character varying(10) NOT NULL,
    created_at timestamp with time zone NOT NULL,
    attempts integer NOT NULL,
    next_attempt_at timestamp with time zone NOT NULL,
    delivered_at timestamp with time zone,
    webhook_id bigint NOT NULL,
    CONSTRAINT delivery_delivered_paired CHECK (((((state)::text = 'delivered'::text) AND (delivered_at IS NOT NULL)) OR ((NOT ((state)::text = 'delivered'::text)) AND (delivered_at IS NULL)))),
    CONSTRAINT registry_delivery_attempts_check CHECK ((attempts >= 0))
);

ALTER TABLE public.registry_delivery ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_delivery_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_deliveryattempt (
    id bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    status smallint,
    duration_ms integer NOT NULL,
    error character varying(500) NOT NULL,
    delivery_id bigint NOT NULL,
    CONSTRAINT registry_deliveryattempt_duration_ms_check CHECK ((duration_ms >= 0)),
    CONSTRAINT registry_deliveryattempt_status_check CHECK ((status >= 0))
);

ALTER TABLE public.registry_deliveryattempt ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_deliveryattempt_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_depthreading (
    id bigint NOT NULL,
    minute timestamp with time zone NOT NULL,
    messages bigint NOT NULL,
    oldest_at timestamp with time zone,
    source_id bigint NOT NULL,
    open_since timestamp with time zone,
    CONSTRAINT registry_depthreading_messages_check CHECK ((messages >= 0))
);

ALTER TABLE public.registry_depthreading ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_depthreading_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_description (
    id bigint NOT NULL,
    name character varying(100) NOT NULL,
    is_removed boolean NOT NULL,
    title character varying(200) NOT NULL,
    format character varying(40) NOT NULL,
    paths jsonb NOT NULL,
    content bytea NOT NULL,
    size integer NOT NULL,
    sha256 character varying(64) NOT NULL,
    document jsonb NOT NULL,
    options jsonb NOT NULL,
    notes jsonb NOT NULL,
    breaking_changes jsonb DEFAULT '[]'::jsonb NOT NULL,
    saved_at timestamp with time zone NOT NULL,
    integration_id bigint NOT NULL,
    revision_id bigint NOT NULL,
    saved_by_id bigint NOT NULL,
    comparison jsonb,
    CONSTRAINT description_name_is_plain CHECK (((name)::text ~ '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$'::text)),
    CONSTRAINT description_sha256_is_one CHECK (((sha256)::text ~ '^[0-9a-f]{64}$'::text)),
    CONSTRAINT registry_description_size_check CHECK ((size >= 0))
);

ALTER TABLE public.registry_description ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_description_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_disruption (
    id bigint NOT NULL,
    kind character varying(30) NOT NULL,
    key text NOT NULL,
    "group" text NOT NULL,
    outage_started_at timestamp with time zone NOT NULL,
    failed_at timestamp with time zone NOT NULL,
    calm_since timestamp with time zone,
    has_recovered boolean NOT NULL,
    is_backlog boolean NOT NULL,
    notified_ids bigint[] NOT NULL
);

ALTER TABLE public.registry_disruption ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_disruption_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_disruptionwatch (
    id bigint NOT NULL,
    kind character varying(30) NOT NULL,
    looked_at timestamp with time zone NOT NULL,
    counts jsonb NOT NULL
);

ALTER TABLE public.registry_disruptionwatch ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_disruptionwatch_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_draftedit (
    id bigint NOT NULL,
    number integer NOT NULL,
    at timestamp with time zone NOT NULL,
    kind character varying(10) NOT NULL,
    state character varying(12) NOT NULL,
    changes jsonb NOT NULL,
    place text NOT NULL,
    key character varying(40) NOT NULL,
    answer text NOT NULL,
    "window" character varying(40) NOT NULL,
    turn character varying(40) NOT NULL,
    by_id bigint NOT NULL,
    revision_id bigint NOT NULL,
    CONSTRAINT registry_draftedit_number_check CHECK ((number >= 0))
);

ALTER TABLE public.registry_draftedit ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_draftedit_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_environment (
    id bigint NOT NULL,
    slug character varying(100) NOT NULL,
    name character varying(200) NOT NULL,
    "position" smallint NOT NULL,
    is_production boolean NOT NULL,
    purpose character varying(300) NOT NULL,
    promoted_from_id bigint,
    release_policy character varying(10) NOT NULL,
    second_person character varying(10) DEFAULT 'by_design'::character varying NOT NULL,
    second_person_above integer DEFAULT 100 NOT NULL,
    CONSTRAINT environment_promotes_from_another CHECK ((NOT ((promoted_from_id = id) AND (promoted_from_id IS NOT NULL)))),
    CONSTRAINT environment_promotes_from_one CHECK (((((release_policy)::text = 'promote'::text) AND (promoted_from_id IS NOT NULL)) OR ((NOT ((release_policy)::text = 'promote'::text)) AND (promoted_from_id IS NULL)))),
    CONSTRAINT environment_second_person_known CHECK (((second_person)::text = ANY (ARRAY[('never'::character varying)::text, ('many'::character varying)::text, ('always'::character varying)::text, ('by_design'::character varying)::text]))),
    CONSTRAINT environment_slug_is_plain CHECK (((slug)::text ~ '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$'::text)),
    CONSTRAINT registry_environment_position_check CHECK (("position" >= 0)),
    CONSTRAINT registry_environment_second_person_above_check CHECK ((second_person_above >= 0))
);

ALTER TABLE public.registry_environment ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_environment_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_event (
    id bigint NOT NULL,
    chain character varying(100) NOT NULL,
    sequence bigint DEFAULT 0 NOT NULL,
    at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    actor_name character varying(310) NOT NULL,
    origin_ip character varying(45) NOT NULL,
    request_id character varying(100) NOT NULL,
    kind character varying(60) NOT NULL,
    subject character varying(300) NOT NULL,
    data text NOT NULL,
    previous_hash character varying(64) DEFAULT ''::character varying NOT NULL,
    hash character varying(64) DEFAULT ''::character varying NOT NULL,
    actor_id bigint,
    CONSTRAINT registry_event_sequence_check CHECK ((sequence >= 0))
);

ALTER TABLE public.registry_event ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_event_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_failedtest (
    id bigint NOT NULL,
    scenario character varying(300) NOT NULL,
    key character varying(64) NOT NULL,
    detail character varying(300) NOT NULL,
    url character varying(2000) NOT NULL,
    reported_at timestamp with time zone NOT NULL,
    removed_in integer,
    passed_in_id bigint,
    person_id bigint,
    revision_id bigint NOT NULL,
    system_id bigint,
    CONSTRAINT failed_test_has_reporter CHECK ((((person_id IS NULL) AND (system_id IS NOT NULL)) OR ((person_id IS NOT NULL) AND (system_id IS NULL)))),
    CONSTRAINT registry_failedtest_removed_in_check CHECK ((removed_in >= 0))
);

ALTER TABLE public.registry_failedtest ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_failedtest_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_filedelivery (
    id bigint NOT NULL,
    name character varying(300) NOT NULL,
    stated_at timestamp with time zone NOT NULL,
    arrived_at timestamp with time zone NOT NULL,
    source character varying(100) NOT NULL,
    feed_id bigint NOT NULL,
    former_pattern text DEFAULT ''::text NOT NULL
);

ALTER TABLE public.registry_filedelivery ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_filedelivery_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_fileexcuse (
    id bigint NOT NULL,
    starts_at timestamp with time zone NOT NULL,
    ends_at timestamp with time zone NOT NULL,
    reason character varying(500) NOT NULL,
    feed_id bigint NOT NULL,
    CONSTRAINT file_excuse_valid CHECK (((starts_at <= ends_at) AND (NOT ((reason)::text = ''::text))))
);

ALTER TABLE public.registry_fileexcuse ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_fileexcuse_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_filefeed (
    id bigint NOT NULL,
    contract character varying(100) NOT NULL,
    reported_since timestamp with time zone,
    listed_since timestamp with time zone,
    listed_at timestamp with time zone,
    folder_hash character varying(64) NOT NULL,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    due_at timestamp with time zone,
    former_names text[] DEFAULT '{}'::text[] NOT NULL,
    resumed_at timestamp with time zone,
    settled_at timestamp with time zone,
    CONSTRAINT file_feed_listing CHECK ((((listed_at IS NULL) AND (listed_since IS NULL)) OR ((listed_at IS NOT NULL) AND (listed_since IS NOT NULL))))
);

ALTER TABLE public.registry_filefeed ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_filefeed_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_filerun (
    id bigint NOT NULL,
    contract character varying(100) NOT NULL,
    timing_hash character varying(16) NOT NULL,
    file_pattern text NOT NULL,
    name_time character varying(16) NOT NULL,
    scheduled_at timestamp with time zone NOT NULL,
    opens_at timestamp with time zone NOT NULL,
    due_at timestamp with time zone NOT NULL,
    closes_at timestamp with time zone NOT NULL,
    is_watched boolean NOT NULL,
    outcome character varying(12) NOT NULL,
    excuse text NOT NULL,
    arrived_at timestamp with time zone,
    file_name character varying(300) NOT NULL,
    source character varying(100) NOT NULL,
    feed_id bigint NOT NULL,
    CONSTRAINT file_run_outcome_has_proof CHECK ((((arrived_at IS NOT NULL) AND (arrived_at <= due_at) AND ((outcome)::text = 'in_time'::text)) OR ((arrived_at > due_at) AND (arrived_at IS NOT NULL) AND ((outcome)::text = 'late'::text)) OR ((arrived_at IS NULL) AND ((outcome)::text = 'awaited'::text)) OR ((arrived_at IS NULL) AND is_watched AND ((outcome)::text = 'missing'::text)) OR ((arrived_at IS NULL) AND (NOT is_watched) AND ((outcome)::text = 'not_watched'::text)) OR (((outcome)::text = 'excused'::text) AND (NOT (excuse = ''::text)))))
);

ALTER TABLE public.registry_filerun ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_filerun_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_followedsource (
    id bigint NOT NULL,
    url character varying(2000) NOT NULL,
    sealed_credential bytea,
    contract character varying(100) NOT NULL,
    "only" jsonb NOT NULL,
    main_file character varying(300) NOT NULL,
    schedule character varying(10) NOT NULL,
    due_at timestamp with time zone,
    read_at timestamp with time zone NOT NULL,
    outcome character varying(10) NOT NULL,
    detail text NOT NULL,
    followed_by_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    CONSTRAINT followed_source_due CHECK ((((NOT ((schedule)::text = 'manual'::text)) AND (due_at IS NOT NULL)) OR (((schedule)::text = 'manual'::text) AND (due_at IS NULL)))),
    CONSTRAINT followed_source_outcome CHECK (((outcome)::text = ANY (ARRAY[('unchanged'::character varying)::text, ('changed'::character varying)::text, ('waiting'::character varying)::text, ('failed'::character varying)::text]))),
    CONSTRAINT followed_source_schedule CHECK (((schedule)::text = ANY (ARRAY[('hourly'::character varying)::text, ('daily'::character varying)::text, ('manual'::character varying)::text])))
);

ALTER TABLE public.registry_followedsource ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_followedsource_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_formeridentity (
    id bigint NOT NULL,
    provider text NOT NULL,
    uid text NOT NULL,
    needs_group boolean NOT NULL,
    person_id bigint NOT NULL
);

ALTER TABLE public.registry_formeridentity ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_formeridentity_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_grouphour (
    id bigint NOT NULL,
    hour timestamp with time zone NOT NULL,
    letters bigint NOT NULL,
    group_id bigint NOT NULL,
    CONSTRAINT registry_grouphour_letters_check CHECK ((letters >= 0))
);

ALTER TABLE public.registry_grouphour ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_grouphour_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_handover (
    id bigint NOT NULL,
    system_slug character varying(100) NOT NULL,
    named_team_slug character varying(100) NOT NULL,
    team_slug character varying(100) NOT NULL,
    integration_id bigint NOT NULL
);

ALTER TABLE public.registry_handover ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_handover_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_healthpoint (
    id bigint NOT NULL,
    step_seconds integer NOT NULL,
    starts_at timestamp with time zone NOT NULL,
    sampled_at timestamp with time zone NOT NULL,
    calls bigint,
    failed bigint,
    latency bigint[],
    month_calls bigint,
    month_failed bigint,
    open_breakers integer,
    consumer_lag bigint,
    dead_letters bigint,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    source character varying(200) DEFAULT ''::character varying NOT NULL,
    is_uncertain boolean DEFAULT false NOT NULL,
    CONSTRAINT registry_healthpoint_calls_check CHECK ((calls >= 0)),
    CONSTRAINT registry_healthpoint_consumer_lag_check CHECK ((consumer_lag >= 0)),
    CONSTRAINT registry_healthpoint_dead_letters_check CHECK ((dead_letters >= 0)),
    CONSTRAINT registry_healthpoint_failed_check CHECK ((failed >= 0)),
    CONSTRAINT registry_healthpoint_month_calls_check CHECK ((month_calls >= 0)),
    CONSTRAINT registry_healthpoint_month_failed_check CHECK ((month_failed >= 0)),
    CONSTRAINT registry_healthpoint_open_breakers_check CHECK ((open_breakers >= 0)),
    CONSTRAINT registry_healthpoint_step_seconds_check CHECK ((step_seconds >= 0))
);

ALTER TABLE public.registry_healthpoint ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_healthpoint_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_houserule (
    id bigint NOT NULL,
    slug character varying(50) NOT NULL,
    definition jsonb NOT NULL,
    CONSTRAINT house_rule_slug_is_plain CHECK (((slug)::text ~ '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$'::text))
);

ALTER TABLE public.registry_houserule ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_houserule_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_importrun (
    id bigint NOT NULL,
    upload_id uuid NOT NULL,
    kind character varying(40) NOT NULL,
    answers_json text NOT NULL,
    total integer NOT NULL,
    origin jsonb NOT NULL,
    requested_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone,
    outcome_json text NOT NULL,
    refusal_json text NOT NULL,
    CONSTRAINT registry_importrun_total_check CHECK ((total >= 0))
);

ALTER TABLE public.registry_importrun ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_importrun_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_inboxwatch (
    id bigint NOT NULL,
    person_id bigint NOT NULL,
    looked_at timestamp with time zone NOT NULL,
    known_tasks jsonb NOT NULL,
    is_backlog boolean NOT NULL
);

ALTER TABLE public.registry_inboxwatch ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_inboxwatch_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_indexedcontract (
    id bigint NOT NULL,
    name character varying(100) NOT NULL,
    protocol character varying(20) NOT NULL,
    consumer_slug character varying(100) NOT NULL,
    provider_slug character varying(100) NOT NULL,
    revision_id bigint NOT NULL,
    attempts integer,
    criticality character varying(20) NOT NULL,
    environments jsonb NOT NULL,
    is_compared boolean NOT NULL,
    longest_ms bigint,
    provider_limit_is_shared boolean,
    provider_requests_per_minute integer,
    requests_per_minute integer,
    total_ms integer,
    classification character varying(20) DEFAULT ''::character varying NOT NULL,
    protocol_name character varying(300) DEFAULT ''::character varying NOT NULL,
    through_slug character varying(100) DEFAULT ''::character varying NOT NULL,
    written_by character varying(10) DEFAULT ''::character varying NOT NULL,
    CONSTRAINT registry_indexedcontract_attempts_check CHECK ((attempts >= 0)),
    CONSTRAINT registry_indexedcontract_longest_ms_check CHECK ((longest_ms >= 0)),
    CONSTRAINT registry_indexedcontract_provider_requests_per_minute_check CHECK ((provider_requests_per_minute >= 0)),
    CONSTRAINT registry_indexedcontract_requests_per_minute_check CHECK ((requests_per_minute >= 0)),
    CONSTRAINT registry_indexedcontract_total_ms_check CHECK ((total_ms >= 0))
);

ALTER TABLE public.registry_indexedcontract ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_indexedcontract_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_indexedevent (
    id bigint NOT NULL,
    name character varying(300) NOT NULL,
    type character varying(300) NOT NULL,
    publisher_slug character varying(100) NOT NULL,
    revision_id bigint NOT NULL,
    consumer_slugs character varying(100)[] NOT NULL,
    schema_hash character varying(64) NOT NULL,
    classification character varying(20) DEFAULT ''::character varying NOT NULL,
    topic character varying(300) DEFAULT ''::character varying NOT NULL
);

ALTER TABLE public.registry_indexedevent ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_indexedevent_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_indexedfinding (
    id bigint NOT NULL,
    code character varying(60) NOT NULL,
    severity character varying(10) NOT NULL,
    count integer NOT NULL,
    revision_id bigint NOT NULL,
    CONSTRAINT indexed_finding_severity_known CHECK (((severity)::text = ANY (ARRAY[('error'::character varying)::text, ('warning'::character varying)::text, ('hint'::character varying)::text]))),
    CONSTRAINT registry_indexedfinding_count_check CHECK ((count >= 0))
);

ALTER TABLE public.registry_indexedfinding ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_indexedfinding_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_indexedparty (
    id bigint NOT NULL,
    role character varying(10) NOT NULL,
    system_slug character varying(100) NOT NULL,
    team_slug character varying(100) NOT NULL,
    revision_id bigint NOT NULL,
    system_id bigint,
    contact character varying(300) NOT NULL,
    named_team_slug character varying(100)
);

ALTER TABLE public.registry_indexedparty ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_indexedparty_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_indexedsystem (
    id bigint NOT NULL,
    section character varying(20) NOT NULL,
    role character varying(20) NOT NULL,
    system character varying(300) NOT NULL,
    needed character varying(300) NOT NULL,
    subject character varying(300) NOT NULL,
    spellings text[] NOT NULL,
    revision_id bigint NOT NULL
);

ALTER TABLE public.registry_indexedsystem ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_indexedsystem_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_indexedtopic (
    id bigint NOT NULL,
    name character varying(300) NOT NULL,
    kind character varying(10) NOT NULL,
    broker character varying(300) NOT NULL,
    partitions integer,
    key character varying(300) NOT NULL,
    producer character varying(300) NOT NULL,
    dead_letter character varying(300) NOT NULL,
    revision_id bigint NOT NULL,
    consumer_groups character varying(300)[] NOT NULL,
    deduplication character varying(20) NOT NULL,
    deduplication_window character varying(40) NOT NULL,
    ordering character varying(20) NOT NULL,
    ordering_scope character varying(300) NOT NULL,
    replication_factor integer,
    retention character varying(40) NOT NULL,
    CONSTRAINT registry_indexedtopic_partitions_check CHECK ((partitions >= 0)),
    CONSTRAINT registry_indexedtopic_replication_factor_check CHECK ((replication_factor >= 0))
);

ALTER TABLE public.registry_indexedtopic ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_indexedtopic_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_instance (
    id bigint NOT NULL,
    name character varying(200) NOT NULL,
    sdk character varying(200) NOT NULL,
    started_at timestamp with time zone NOT NULL,
    seen_at timestamp with time zone NOT NULL,
    environment_id bigint NOT NULL,
    system_id bigint NOT NULL,
    follows_rollouts boolean DEFAULT false NOT NULL,
    features text[] DEFAULT '{}'::text[] NOT NULL,
    CONSTRAINT instance_has_name CHECK ((NOT ((name)::text = ''::text)))
);

ALTER TABLE public.registry_instance ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_instance_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_instancereport (
    id bigint NOT NULL,
    reported_at timestamp with time zone NOT NULL,
    release_number bigint,
    content_hash character varying(64) NOT NULL,
    applied_at timestamp with time zone,
    refused_number bigint,
    refused_reason character varying(500) NOT NULL,
    breakers jsonb NOT NULL,
    counters jsonb NOT NULL,
    environment_id bigint NOT NULL,
    instance_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    observed_at timestamp with time zone,
    shares jsonb DEFAULT '{}'::jsonb NOT NULL,
    CONSTRAINT registry_instancereport_refused_number_check CHECK ((refused_number >= 0)),
    CONSTRAINT registry_instancereport_release_number_check CHECK ((release_number >= 0)),
    CONSTRAINT report_refusal_has_number CHECK ((((refused_number IS NULL) AND ((refused_reason)::text = ''::text)) OR (refused_number IS NOT NULL)))
);

ALTER TABLE public.registry_instancereport ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_instancereport_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_integration (
    id bigint NOT NULL,
    slug character varying(100) NOT NULL,
    name character varying(200) NOT NULL,
    state character varying(10) NOT NULL,
    created_at timestamp with time zone NOT NULL,
    updated_at timestamp with time zone NOT NULL,
    project character varying(300) NOT NULL,
    type character varying(20) NOT NULL,
    criticality character varying(20) NOT NULL,
    purpose text NOT NULL,
    search_text text NOT NULL,
    created_by_id bigint NOT NULL,
    current_id bigint,
    in_force_id bigint,
    checked_at timestamp with time zone NOT NULL,
    criticality_rank smallint NOT NULL,
    errors integer NOT NULL,
    findings_rank integer NOT NULL,
    owner_id bigint,
    warnings integer NOT NULL,
    retirement_reason text DEFAULT ''::text NOT NULL,
    retirement_requested_at timestamp with time zone,
    retirement_requested_by_id bigint,
    announced_review_due_on date,
    confirmed_at timestamp with time zone,
    confirmed_by_id bigint,
    custom_fields jsonb DEFAULT '{}'::jsonb NOT NULL,
    ends_on date,
    next_end_reminder_on date,
    review_due_on date,
    are_keyless_writes_announced boolean DEFAULT false NOT NULL,
    main_criticality_rank smallint DEFAULT 0 NOT NULL,
    has_other_live_values boolean DEFAULT false NOT NULL,
    is_marked_running boolean DEFAULT false NOT NULL,
    sheet_id character varying(200) DEFAULT ''::character varying NOT NULL,
    CONSTRAINT integration_active_has_revision_in_force CHECK ((((state)::text = ANY (ARRAY[('proposed'::character varying)::text, ('retired'::character varying)::text])) OR (in_force_id IS NOT NULL))),
    CONSTRAINT integration_confirmation_paired CHECK ((((confirmed_at IS NULL) AND (confirmed_by_id IS NULL)) OR ((confirmed_at IS NOT NULL) AND (confirmed_by_id IS NOT NULL)))),
    CONSTRAINT integration_retirement_request_paired CHECK ((((retirement_requested_at IS NULL) AND (retirement_requested_by_id IS NULL)) OR ((retirement_requested_at IS NOT NULL) AND (retirement_requested_by_id IS NOT NULL)))),
    CONSTRAINT integration_slug_is_plain CHECK (((slug)::text ~ '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$'::text)),
    CONSTRAINT integration_state_known CHECK (((state)::text = ANY (ARRAY[('proposed'::character varying)::text, ('active'::character varying)::text, ('deprecated'::character varying)::text, ('retired'::character varying)::text]))),
    CONSTRAINT registry_integration_criticality_rank_check CHECK ((criticality_rank >= 0)),
    CONSTRAINT registry_integration_errors_check CHECK ((errors >= 0)),
    CONSTRAINT registry_integration_findings_rank_check CHECK ((findings_rank >= 0)),
    CONSTRAINT registry_integration_main_criticality_rank_check CHECK ((main_criticality_rank >= 0)),
    CONSTRAINT registry_integration_warnings_check CHECK ((warnings >= 0))
);

ALTER TABLE public.registry_integration ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_integration_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_judgement (
    id bigint NOT NULL,
    judged_at timestamp with time zone NOT NULL,
    fingerprint bigint NOT NULL,
    due_at timestamp with time zone,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    punctual_contracts text[] DEFAULT '{}'::text[] NOT NULL
);

ALTER TABLE public.registry_judgement ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_judgement_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_redriveattempt (
    id bigint NOT NULL,
    number smallint NOT NULL,
    fence bigint NOT NULL,
    wire_id character varying(500) NOT NULL,
    state character varying(10) NOT NULL,
    claimed_at timestamp with time zone NOT NULL,
    lease_until timestamp with time zone NOT NULL,
    settled_at timestamp with time zone,
    why character varying(500) NOT NULL,
    letter_id bigint NOT NULL,
    item_id bigint NOT NULL,
    "position" character varying(200) DEFAULT ''::character varying NOT NULL,
    destination character varying(300),
    body_hash character varying(32) DEFAULT ''::character varying NOT NULL,
    group_hash character varying(32) DEFAULT ''::character varying NOT NULL,
    needs_named_report boolean DEFAULT false NOT NULL,
    sent_with bigint,
    CONSTRAINT attempt_settled_has_moment CHECK ((((NOT ((state)::text = 'claimed'::text)) AND (settled_at IS NOT NULL)) OR (((state)::text = 'claimed'::text) AND (settled_at IS NULL)))),
    CONSTRAINT registry_redriveattempt_fence_check CHECK ((fence >= 0)),
    CONSTRAINT registry_redriveattempt_number_check CHECK ((number >= 0))
);

CREATE TABLE public.registry_redriveitem (
    id bigint NOT NULL,
    "position" integer NOT NULL,
    state character varying(10) NOT NULL,
    came_back boolean NOT NULL,
    note character varying(500) NOT NULL,
    settled_at timestamp with time zone,
    edit_id bigint,
    letter_id bigint NOT NULL,
    job_id bigint NOT NULL,
    is_unfit boolean NOT NULL,
    is_read_assumed boolean DEFAULT false NOT NULL,
    read_at timestamp with time zone,
    searched_at timestamp with time zone,
    broker_note character varying(500) DEFAULT ''::character varying NOT NULL,
    doubt character varying(500) DEFAULT ''::character varying NOT NULL,
    is_reopened boolean DEFAULT false NOT NULL,
    missing_since timestamp with time zone,
    evidence character varying(20) DEFAULT ''::character varying NOT NULL,
    CONSTRAINT registry_redriveitem_position_check CHECK (("position" >= 0))
);

CREATE TABLE public.registry_redrivejob (
    id bigint NOT NULL,
    idempotency_key character varying(100) NOT NULL,
    selector jsonb NOT NULL,
    plan jsonb NOT NULL,
    reason character varying(500) NOT NULL,
    override_reason character varying(500) NOT NULL,
    rate_per_minute integer NOT NULL,
    stop_percent smallint NOT NULL,
    stop_window smallint NOT NULL,
    state character varying(20) NOT NULL,
    version integer NOT NULL,
    total integer NOT NULL,
    wave smallint NOT NULL,
    needs_second boolean NOT NULL,
    second_because character varying(500) NOT NULL,
    requested_at timestamp with time zone NOT NULL,
    approved_at timestamp with time zone,
    started_at timestamp with time zone,
    ended_at timestamp with time zone,
    paused_because character varying(500) NOT NULL,
    next_send_at timestamp with time zone,
    lease_until timestamp with time zone,
    fence bigint NOT NULL,
    approved_by_id bigint,
    requested_by_id bigint NOT NULL,
    source_id bigint NOT NULL,
    resumed_at timestamp with time zone,
    setbacks smallint NOT NULL,
    trouble character varying(500) NOT NULL,
    consumer_note character varying(500) DEFAULT ''::character varying NOT NULL,
    next_check_at timestamp with time zone,
    wait_skipped_at timestamp with time zone,
    destination character varying(300) DEFAULT ''::character varying NOT NULL,
    destination_kind character varying(20) DEFAULT ''::character varying NOT NULL,
    further_destinations jsonb DEFAULT '{}'::jsonb NOT NULL,
    choices jsonb DEFAULT '{}'::jsonb NOT NULL,
    needs_evidence boolean DEFAULT false NOT NULL,
    sends_envelopes boolean DEFAULT false NOT NULL,
    is_trouble_skippable boolean DEFAULT false NOT NULL,
    skipped_envelopes integer DEFAULT 0 NOT NULL,
    retry_seconds integer DEFAULT 0 NOT NULL,
    consumer_groups jsonb DEFAULT '{}'::jsonb NOT NULL,
    question character varying(20) DEFAULT ''::character varying NOT NULL,
    is_question_new boolean DEFAULT false NOT NULL,
    is_report_due boolean DEFAULT false NOT NULL,
    is_unattended boolean DEFAULT false NOT NULL,
    included text[] DEFAULT '{invalid,tombstones,suspected_envelopes}'::text[] NOT NULL,
    CONSTRAINT redrive_approved CHECK ((((approved_at IS NULL) AND (approved_by_id IS NULL)) OR ((approved_at IS NOT NULL) AND (approved_by_id IS NOT NULL)))),
    CONSTRAINT redrive_approved_by_another CHECK (((approved_by_id IS NULL) OR (NOT ((approved_by_id = requested_by_id) AND (approved_by_id IS NOT NULL))))),
    CONSTRAINT redrive_has_rate CHECK ((rate_per_minute >= 1)),
    CONSTRAINT redrive_has_reason CHECK ((NOT ((reason)::text = ''::text))),
    CONSTRAINT redrive_runs_with_second CHECK (((NOT ((state)::text = ANY (ARRAY[('canary'::character varying)::text, ('running'::character varying)::text]))) OR (NOT needs_second) OR (approved_by_id IS NOT NULL))),
    CONSTRAINT registry_redrivejob_fence_check CHECK ((fence >= 0)),
    CONSTRAINT registry_redrivejob_rate_per_minute_check CHECK ((rate_per_minute >= 0)),
    CONSTRAINT registry_redrivejob_retry_seconds_check CHECK ((retry_seconds >= 0)),
    CONSTRAINT registry_redrivejob_setbacks_check CHECK ((setbacks >= 0)),
    CONSTRAINT registry_redrivejob_skipped_envelopes_check CHECK ((skipped_envelopes >= 0)),
    CONSTRAINT registry_redrivejob_stop_percent_check CHECK ((stop_percent >= 0)),
    CONSTRAINT registry_redrivejob_stop_window_check CHECK ((stop_window >= 0)),
    CONSTRAINT registry_redrivejob_total_check CHECK ((total >= 0)),
    CONSTRAINT registry_redrivejob_version_check CHECK ((version >= 0)),
    CONSTRAINT registry_redrivejob_wave_check CHECK ((wave >= 0))
);

CREATE VIEW public.registry_ledger AS
 SELECT source.id AS source_id,
    source.harvested,
    letters.total,
    (source.harvested - letters.total) AS missing,
    (letters.publishing - attempts.claimed) AS unattended,
    (letters.queued - items.waiting) AS unqueued,
    strays.claimed AS strays,
    (((abs((source.harvested - letters.total)) + abs((letters.publishing - attempts.claimed))) + abs((letters.queued - items.waiting))) + strays.claimed) AS imbalance
   FROM ((((public.registry_deadlettersource source
     CROSS JOIN LATERAL ( SELECT count(*) AS total,
            count(*) FILTER (WHERE ((letter.state)::text = 'publishing'::text)) AS publishing,
            count(*) FILTER (WHERE ((letter.state)::text = 'queued'::text)) AS queued
           FROM public.registry_deadletter letter
          WHERE (letter.source_id = source.id)) letters)
     CROSS JOIN LATERAL ( SELECT count(*) AS claimed
           FROM (public.registry_redriveattempt attempt
             JOIN public.registry_deadletter letter ON ((letter.id = attempt.letter_id)))
          WHERE (((attempt.state)::text = 'claimed'::text) AND (letter.source_id = source.id))) attempts)
     CROSS JOIN LATERAL ( SELECT count(*) AS waiting
           FROM ((public.registry_redriveitem item
             JOIN public.registry_redrivejob job ON ((job.id = item.job_id)))
             JOIN public.registry_deadletter letter ON ((letter.id = item.letter_id)))
          WHERE ((job.source_id = source.id) AND ((item.state)::text = 'waiting'::text) AND ((letter.state)::text = 'queued'::text))) items)
     CROSS JOIN LATERAL ( SELECT count(*) AS claimed
           FROM (public.registry_redriveattempt attempt
             JOIN public.registry_deadletter letter ON ((letter.id = attempt.letter_id)))
          WHERE (((attempt.state)::text = 'claimed'::text) AND (letter.source_id = source.id) AND ((letter.state)::text <> 'publishing'::text))) strays);

CREATE TABLE public.registry_ledgerreading (
    source_id bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    imbalance bigint NOT NULL,
    states jsonb NOT NULL,
    CONSTRAINT registry_ledgerreading_imbalance_check CHECK ((imbalance >= 0))
);

CREATE TABLE public.registry_leftoutcalls (
    id bigint NOT NULL,
    source character varying(100) NOT NULL,
    client_name character varying(300) NOT NULL,
    server_name character varying(300) NOT NULL,
    reason character varying(300) NOT NULL,
    calls_per_minute double precision NOT NULL,
    environment_id bigint NOT NULL
);

ALTER TABLE public.registry_leftoutcalls ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_leftoutcalls_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_lettermove (
    id bigint NOT NULL,
    version integer NOT NULL,
    was character varying(20) NOT NULL,
    became character varying(20) NOT NULL,
    at timestamp with time zone NOT NULL,
    why character varying(500) NOT NULL,
    by_id bigint,
    letter_id bigint NOT NULL,
    CONSTRAINT registry_lettermove_version_check CHECK ((version >= 0))
);

ALTER TABLE public.registry_lettermove ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_lettermove_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_letternote (
    id bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    text text NOT NULL,
    by_id bigint NOT NULL,
    letter_id bigint NOT NULL,
    CONSTRAINT letter_note_has_text CHECK ((NOT (text = ''::text)))
);

ALTER TABLE public.registry_letternote ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_letternote_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_lettersearch (
    id bigint NOT NULL,
    digest character varying(64) NOT NULL,
    sealed_text bytea NOT NULL,
    created_at timestamp with time zone NOT NULL,
    advanced_at timestamp with time zone NOT NULL,
    state character varying(10) NOT NULL,
    newest_id bigint NOT NULL,
    after_id bigint NOT NULL,
    before_id bigint NOT NULL,
    remaining bigint NOT NULL,
    examined bigint NOT NULL,
    unreadable bigint NOT NULL,
    matches bigint[] NOT NULL,
    source_id bigint NOT NULL,
    kind character varying(10) DEFAULT 'text'::character varying NOT NULL,
    excluded jsonb DEFAULT '{}'::jsonb NOT NULL,
    grammar smallint DEFAULT 3 NOT NULL,
    seen_fields jsonb DEFAULT '[]'::jsonb NOT NULL,
    CONSTRAINT registry_lettersearch_examined_check CHECK ((examined >= 0)),
    CONSTRAINT registry_lettersearch_grammar_check CHECK ((grammar >= 0)),
    CONSTRAINT registry_lettersearch_remaining_check CHECK ((remaining >= 0)),
    CONSTRAINT registry_lettersearch_unreadable_check CHECK ((unreadable >= 0))
);

ALTER TABLE public.registry_lettersearch ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_lettersearch_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_letterwords (
    letter_id bigint NOT NULL,
    source_id bigint NOT NULL,
    words text NOT NULL
);

CREATE TABLE public.registry_listpreference (
    id bigint NOT NULL,
    page character varying(20) NOT NULL,
    columns character varying(40)[] NOT NULL,
    person_id bigint NOT NULL,
    default_view_id bigint,
    CONSTRAINT list_preference_page_known CHECK (((page)::text = ANY (ARRAY[('integrations'::character varying)::text, ('systems'::character varying)::text, ('teams'::character varying)::text, ('topics'::character varying)::text, ('events'::character varying)::text])))
);

ALTER TABLE public.registry_listpreference ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_listpreference_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_liveperiod (
    id bigint NOT NULL,
    started_at timestamp with time zone NOT NULL,
    ended_at timestamp with time zone,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    revision_id bigint NOT NULL
);

ALTER TABLE public.registry_liveperiod ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_liveperiod_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_loadedroutes (
    id bigint NOT NULL,
    content jsonb NOT NULL,
    alertmanager_id bigint NOT NULL,
    integration_id bigint NOT NULL
);

ALTER TABLE public.registry_loadedroutes ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_loadedroutes_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_loadedrules (
    id bigint NOT NULL,
    content jsonb NOT NULL,
    integration_id bigint NOT NULL,
    reading_id bigint NOT NULL,
    inputs jsonb DEFAULT '[]'::jsonb NOT NULL
);

ALTER TABLE public.registry_loadedrules ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_loadedrules_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_measurement (
    id bigint NOT NULL,
    consumer character varying(300) NOT NULL,
    provider character varying(300) NOT NULL,
    contract character varying(100) NOT NULL,
    source character varying(30) NOT NULL,
    selectors jsonb DEFAULT '[]'::jsonb NOT NULL,
    summary jsonb NOT NULL,
    settled_per_minute bigint,
    called_at timestamp with time zone,
    environment_id bigint NOT NULL,
    integration_id bigint,
    counted_parts jsonb DEFAULT '{}'::jsonb NOT NULL,
    parts jsonb DEFAULT '{}'::jsonb NOT NULL,
    protocol character varying(20) DEFAULT ''::character varying NOT NULL,
    CONSTRAINT registry_measurement_settled_per_minute_check CHECK ((settled_per_minute >= 0))
);

ALTER TABLE public.registry_measurement ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_measurement_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_membership (
    id bigint NOT NULL,
    is_lead boolean NOT NULL,
    person_id bigint NOT NULL,
    team_id bigint NOT NULL
);

ALTER TABLE public.registry_membership ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_membership_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_messagehour (
    id bigint NOT NULL,
    topic character varying(300) NOT NULL,
    consumer_group character varying(300) NOT NULL,
    hour timestamp with time zone NOT NULL,
    reported_at timestamp with time zone NOT NULL,
    processed bigint NOT NULL,
    duplicates bigint NOT NULL,
    retried bigint NOT NULL,
    dead bigint NOT NULL,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    dead_at timestamp with time zone,
    CONSTRAINT registry_messagehour_dead_check CHECK ((dead >= 0)),
    CONSTRAINT registry_messagehour_duplicates_check CHECK ((duplicates >= 0)),
    CONSTRAINT registry_messagehour_processed_check CHECK ((processed >= 0)),
    CONSTRAINT registry_messagehour_retried_check CHECK ((retried >= 0))
);

ALTER TABLE public.registry_messagehour ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_messagehour_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_messageschema (
    id bigint NOT NULL,
    schema_id character varying(50) NOT NULL,
    text text NOT NULL,
    "references" jsonb NOT NULL,
    problem character varying(500) NOT NULL,
    attempts integer NOT NULL,
    due_at timestamp with time zone,
    broker_id bigint NOT NULL,
    CONSTRAINT registry_messageschema_attempts_check CHECK ((attempts >= 0)),
    CONSTRAINT schema_present_or_due CHECK ((((due_at IS NOT NULL) AND (text = ''::text)) OR ((NOT (text = ''::text)) AND (due_at IS NULL))))
);

ALTER TABLE public.registry_messageschema ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_messageschema_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_namerule (
    id bigint NOT NULL,
    name character varying(300) NOT NULL,
    callee character varying(300) NOT NULL,
    system_id bigint,
    is_separate boolean DEFAULT false NOT NULL,
    CONSTRAINT name_rule_alias_or_ignored CHECK (((system_id IS NULL) OR ((callee)::text = ''::text)))
);

ALTER TABLE public.registry_namerule ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_namerule_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_notice (
    id bigint NOT NULL,
    kind character varying(60) NOT NULL,
    title character varying(300) NOT NULL,
    text text NOT NULL,
    url character varying(500) NOT NULL,
    at timestamp with time zone NOT NULL,
    read_at timestamp with time zone,
    person_id bigint NOT NULL
);

ALTER TABLE public.registry_notice ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_notice_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_nudge (
    id bigint NOT NULL,
    kind character varying(10) NOT NULL,
    turn integer NOT NULL,
    at timestamp with time zone NOT NULL,
    review_id bigint NOT NULL,
    CONSTRAINT registry_nudge_turn_check CHECK ((turn >= 0))
);

ALTER TABLE public.registry_nudge ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_nudge_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_observation (
    id bigint NOT NULL,
    key character varying(64) NOT NULL,
    state character varying(12) NOT NULL,
    kind character varying(30) NOT NULL,
    consumer character varying(300) NOT NULL,
    provider character varying(300) NOT NULL,
    subject character varying(300) NOT NULL,
    title character varying(500) NOT NULL,
    designed text NOT NULL,
    observed text NOT NULL,
    evidence text NOT NULL,
    fix jsonb NOT NULL,
    unknown_names jsonb NOT NULL,
    calls_per_minute double precision NOT NULL,
    started_at timestamp with time zone NOT NULL,
    ended_at timestamp with time zone,
    environment_id bigint NOT NULL,
    integration_id bigint,
    accepted_because text DEFAULT ''::text NOT NULL,
    accepted_until timestamp with time zone,
    draft_slug character varying(100) DEFAULT ''::character varying NOT NULL,
    CONSTRAINT observation_state_fits_integration CHECK ((((integration_id IS NULL) AND ((state)::text = 'undesigned'::text)) OR ((integration_id IS NOT NULL) AND ((state)::text = ANY (ARRAY[('silent'::character varying)::text, ('different'::character varying)::text, ('not_observed'::character varying)::text])))))
);

ALTER TABLE public.registry_observation ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_observation_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_observedday (
    id bigint NOT NULL,
    day date NOT NULL,
    summary jsonb NOT NULL,
    pair_id bigint NOT NULL
);

ALTER TABLE public.registry_observedday ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_observedday_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_observedpair (
    id bigint NOT NULL,
    source character varying(30) NOT NULL,
    client_name character varying(300) NOT NULL,
    server_name character varying(300) NOT NULL,
    client_label character varying(50) NOT NULL,
    server_label character varying(50) NOT NULL,
    first_seen_at timestamp with time zone NOT NULL,
    reported_at timestamp with time zone NOT NULL,
    quiet_since timestamp with time zone NOT NULL,
    called_at timestamp with time zone,
    server_id bigint NOT NULL,
    state jsonb DEFAULT '[]'::jsonb NOT NULL
);

ALTER TABLE public.registry_observedpair ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_observedpair_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_observedreading (
    id bigint NOT NULL,
    contract character varying(100) NOT NULL,
    read_at timestamp with time zone NOT NULL,
    reading jsonb NOT NULL,
    concern character varying(10) NOT NULL,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL
);

ALTER TABLE public.registry_observedreading ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_observedreading_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_observedtopic (
    id bigint NOT NULL,
    name character varying(300) NOT NULL,
    "exists" boolean,
    partitions integer,
    retention_ms bigint,
    consumer_groups jsonb,
    problem character varying(500) NOT NULL,
    read_at timestamp with time zone NOT NULL,
    broker_id bigint NOT NULL,
    cause character varying(20) DEFAULT ''::character varying NOT NULL,
    CONSTRAINT registry_observedtopic_partitions_check CHECK ((partitions >= 0))
);

ALTER TABLE public.registry_observedtopic ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_observedtopic_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_organisation (
    id bigint NOT NULL,
    name character varying(200) NOT NULL,
    review_mode character varying(20) NOT NULL,
    shows_set_up_list boolean NOT NULL,
    review_months jsonb DEFAULT '{}'::jsonb NOT NULL,
    logo_id character varying(64),
    has_wording_rule boolean DEFAULT false NOT NULL,
    requires_completeness boolean DEFAULT true NOT NULL,
    has_open_enums boolean DEFAULT false NOT NULL,
    requires_details boolean DEFAULT true NOT NULL,
    requires_second_person boolean DEFAULT false NOT NULL,
    documentation_keywords jsonb DEFAULT '[]'::jsonb NOT NULL,
    allows_open_details boolean DEFAULT false NOT NULL,
    has_descriptive_rule boolean DEFAULT false NOT NULL,
    CONSTRAINT organisation_descriptive_rule_includes_wording CHECK ((has_wording_rule OR (NOT has_descriptive_rule))),
    CONSTRAINT organisation_mode_known CHECK (((review_mode)::text = ANY (ARRAY[('alone'::character varying)::text, ('one_approver'::character varying)::text, ('five_roles'::character varying)::text]))),
    CONSTRAINT organisation_once CHECK ((id = 1))
);

ALTER TABLE public.registry_organisation ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_organisation_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_outboxmessage (
    id bigint NOT NULL,
    kind character varying(60) NOT NULL,
    payload jsonb NOT NULL,
    created_at timestamp with time zone NOT NULL,
    delivered_at timestamp with time zone,
    attempts integer NOT NULL,
    next_attempt_at timestamp with time zone NOT NULL,
    last_error text NOT NULL,
    given_up_at timestamp with time zone,
    CONSTRAINT registry_outboxmessage_attempts_check CHECK ((attempts >= 0))
);

ALTER TABLE public.registry_outboxmessage ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_outboxmessage_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_override (
    id bigint NOT NULL,
    patch jsonb NOT NULL,
    reason character varying(500) NOT NULL,
    begun_at timestamp with time zone NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    ended_at timestamp with time zone,
    end_note character varying(500) NOT NULL,
    reviewed_at timestamp with time zone,
    review_note character varying(500) NOT NULL,
    begun_by_id bigint NOT NULL,
    ended_by_id bigint,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    reviewed_by_id bigint,
    is_reviewed_alone boolean DEFAULT false NOT NULL,
    original_id bigint,
    reminded_at timestamp with time zone,
    CONSTRAINT override_ended_by_has_moment CHECK (((ended_by_id IS NULL) OR (ended_at IS NOT NULL))),
    CONSTRAINT override_ends_within_eight_hours CHECK (((expires_at > begun_at) AND (expires_at <= (begun_at + '08:00:00'::interval)))),
    CONSTRAINT override_has_reason CHECK ((NOT ((reason)::text = ''::text))),
    CONSTRAINT override_reviewed_by_another_afterwards CHECK (((reviewed_by_id IS NULL) OR (((NOT ((reviewed_by_id = begun_by_id) AND (reviewed_by_id IS NOT NULL))) OR is_reviewed_alone) AND (ended_at IS NOT NULL)))),
    CONSTRAINT override_reviewed_paired CHECK ((((reviewed_at IS NULL) AND (reviewed_by_id IS NULL)) OR ((reviewed_at IS NOT NULL) AND (reviewed_by_id IS NOT NULL))))
);

ALTER TABLE public.registry_override ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_override_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_passkey (
    id bigint NOT NULL,
    name character varying(100) NOT NULL,
    credential_id bytea NOT NULL,
    credential bytea NOT NULL,
    counter bigint NOT NULL,
    created_at timestamp with time zone NOT NULL,
    last_used_at timestamp with time zone,
    person_id bigint NOT NULL
);

ALTER TABLE public.registry_passkey ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_passkey_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_payload (
    letter_id bigint NOT NULL,
    body bytea NOT NULL,
    headers bytea NOT NULL,
    key bytea,
    sha256 character varying(64) NOT NULL,
    source_id bigint NOT NULL,
    kept_since timestamp with time zone NOT NULL
);

CREATE TABLE public.registry_payloadedit (
    id bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    reason character varying(500) NOT NULL,
    body bytea NOT NULL,
    headers bytea NOT NULL,
    sha256 character varying(64) NOT NULL,
    wire_id character varying(500) NOT NULL,
    schema_problem character varying(500),
    by_id bigint NOT NULL,
    letter_id bigint NOT NULL,
    summary character varying(300) NOT NULL,
    CONSTRAINT edit_has_reason CHECK ((NOT ((reason)::text = ''::text)))
);

ALTER TABLE public.registry_payloadedit ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_payloadedit_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_pendingcomment (
    id bigint NOT NULL,
    path character varying(500) NOT NULL,
    text text NOT NULL,
    proposes boolean NOT NULL,
    proposal jsonb,
    at timestamp with time zone NOT NULL,
    person_id bigint NOT NULL,
    revision_id bigint NOT NULL,
    thread_id bigint,
    is_markdown boolean DEFAULT true NOT NULL,
    place text DEFAULT ''::text NOT NULL,
    CONSTRAINT pending_comment_says_something CHECK ((proposes OR ((proposal IS NULL) AND (NOT (text = ''::text)))))
);

ALTER TABLE public.registry_pendingcomment ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_pendingcomment_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_pendingpromotion (
    id bigint NOT NULL,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    revision_id bigint NOT NULL
);

ALTER TABLE public.registry_pendingpromotion ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_pendingpromotion_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_person (
    id bigint NOT NULL,
    password character varying(128) NOT NULL,
    last_login timestamp with time zone,
    is_superuser boolean NOT NULL,
    username character varying(150) NOT NULL,
    first_name character varying(150) NOT NULL,
    last_name character varying(150) NOT NULL,
    email character varying(254) NOT NULL,
    is_staff boolean NOT NULL,
    is_active boolean NOT NULL,
    date_joined timestamp with time zone NOT NULL,
    wants_mail boolean NOT NULL,
    is_external boolean DEFAULT false NOT NULL,
    must_change_password boolean DEFAULT false NOT NULL,
    is_machine boolean DEFAULT false NOT NULL,
    machine_owner_id bigint,
    sso_signed_in_at timestamp with time zone,
    news_mail character varying(10) DEFAULT 'at_once'::character varying NOT NULL,
    CONSTRAINT person_has_owner_if_machine CHECK (((is_machine AND (machine_owner_id IS NOT NULL)) OR ((NOT is_machine) AND (machine_owner_id IS NULL))))
);

CREATE TABLE public.registry_person_groups (
    id integer NOT NULL,
    person_id bigint NOT NULL,
    group_id integer NOT NULL
);

ALTER TABLE public.registry_person_groups ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_person_groups_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

ALTER TABLE public.registry_person ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_person_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_person_user_permissions (
    id integer NOT NULL,
    person_id bigint NOT NULL,
    permission_id integer NOT NULL
);

ALTER TABLE public.registry_person_user_permissions ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_person_user_permissions_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_processtotal (
    id bigint NOT NULL,
    instance_id bigint NOT NULL,
    started_at timestamp with time zone NOT NULL,
    reported_at timestamp with time zone NOT NULL,
    release_number bigint,
    counters jsonb NOT NULL,
    shares jsonb NOT NULL,
    integration_id bigint NOT NULL,
    last_calls jsonb DEFAULT '{}'::jsonb NOT NULL,
    messages jsonb DEFAULT '[]'::jsonb NOT NULL,
    postponements jsonb DEFAULT '[]'::jsonb NOT NULL,
    CONSTRAINT registry_processtotal_release_number_check CHECK ((release_number >= 0))
);

ALTER TABLE public.registry_processtotal ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_processtotal_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_promisesummary (
    id bigint NOT NULL,
    checked_at timestamp with time zone NOT NULL,
    gaps jsonb NOT NULL,
    rank smallint NOT NULL,
    missing_connections jsonb NOT NULL,
    integration_id bigint NOT NULL,
    CONSTRAINT registry_promisesummary_rank_check CHECK ((rank >= 0))
);

ALTER TABLE public.registry_promisesummary ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_promisesummary_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_provideranswer (
    id bigint NOT NULL,
    subject character varying(300) NOT NULL,
    name character varying(300) NOT NULL,
    claims jsonb NOT NULL,
    refusal text NOT NULL,
    notes jsonb NOT NULL,
    at timestamp with time zone NOT NULL
);

ALTER TABLE public.registry_provideranswer ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_provideranswer_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_recoverycode (
    id bigint NOT NULL,
    digest character varying(64) NOT NULL,
    person_id bigint NOT NULL
);

ALTER TABLE public.registry_recoverycode ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_recoverycode_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

ALTER TABLE public.registry_redriveattempt ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_redriveattempt_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

ALTER TABLE public.registry_redriveitem ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_redriveitem_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

ALTER TABLE public.registry_redrivejob ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_redrivejob_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_referenceentry (
    id bigint NOT NULL,
    kind character varying(20) NOT NULL,
    name text NOT NULL,
    summary text NOT NULL,
    text text NOT NULL,
    tags jsonb NOT NULL,
    tables jsonb NOT NULL,
    words text NOT NULL,
    description_id bigint NOT NULL
);

ALTER TABLE public.registry_referenceentry ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_referenceentry_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_release (
    id bigint NOT NULL,
    number bigint NOT NULL,
    body bytea NOT NULL,
    sha256 character varying(64) NOT NULL,
    content_hash character varying(64) NOT NULL,
    epoch integer NOT NULL,
    released_at timestamp with time zone NOT NULL,
    signature character varying(88) NOT NULL,
    key_id character varying(16) NOT NULL,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    released_by_id bigint NOT NULL,
    revision_id bigint NOT NULL,
    kind character varying(15) NOT NULL,
    reason character varying(500) NOT NULL,
    override_id bigint,
    override_patch jsonb,
    CONSTRAINT registry_release_epoch_check CHECK ((epoch >= 0)),
    CONSTRAINT registry_release_number_check CHECK ((number >= 0)),
    CONSTRAINT release_content_hash_is_sha256 CHECK (((content_hash)::text ~ '^[0-9a-f]{64}$'::text)),
    CONSTRAINT release_number_and_epoch_positive CHECK (((number > 0) AND (epoch > 0))),
    CONSTRAINT release_sha256_is_of_body CHECK (((sha256)::text = encode(sha256(body), 'hex'::text)))
);

ALTER TABLE public.registry_release ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_release_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_releasecounter (
    environment_id bigint NOT NULL,
    number bigint NOT NULL,
    epoch integer NOT NULL,
    CONSTRAINT registry_releasecounter_epoch_check CHECK ((epoch >= 0)),
    CONSTRAINT registry_releasecounter_number_check CHECK ((number >= 0))
);

CREATE TABLE public.registry_releasedversion (
    id bigint NOT NULL,
    last_number bigint NOT NULL,
    withdrawal_number bigint NOT NULL,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    revision_id bigint NOT NULL,
    CONSTRAINT registry_releasedversion_last_number_check CHECK ((last_number >= 0)),
    CONSTRAINT registry_releasedversion_withdrawal_number_check CHECK ((withdrawal_number >= 0))
);

ALTER TABLE public.registry_releasedversion ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_releasedversion_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_reorganisation (
    id bigint NOT NULL,
    kind character varying(10) NOT NULL,
    subject character varying(150) NOT NULL,
    target character varying(150) NOT NULL,
    title text NOT NULL,
    state character varying(10) NOT NULL,
    requested_at timestamp with time zone NOT NULL,
    decided_at timestamp with time zone,
    decided_by_id bigint,
    requested_by_id bigint NOT NULL,
    CONSTRAINT reorganisation_decided_has_moment CHECK ((((NOT ((state)::text = 'waiting'::text)) AND (decided_at IS NOT NULL)) OR (((state)::text = 'waiting'::text) AND (decided_at IS NULL))))
);

ALTER TABLE public.registry_reorganisation ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_reorganisation_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_review (
    id bigint NOT NULL,
    round integer NOT NULL,
    version character varying(20) NOT NULL,
    document jsonb NOT NULL,
    format smallint NOT NULL,
    content_hash character varying(64) NOT NULL,
    section_hashes jsonb NOT NULL,
    change_note text NOT NULL,
    findings jsonb NOT NULL,
    justifications jsonb NOT NULL,
    state character varying(20) NOT NULL,
    submitted_at timestamp with time zone NOT NULL,
    due_at timestamp with time zone NOT NULL,
    ended_at timestamp with time zone,
    outcome_note text NOT NULL,
    ended_by_id bigint,
    integration_id bigint NOT NULL,
    submitted_by_id bigint NOT NULL,
    revision_id bigint NOT NULL,
    requirement jsonb NOT NULL,
    changed_fields integer,
    is_breaking boolean,
    is_fully_compared boolean,
    dispute text DEFAULT ''::text NOT NULL,
    has_open_enums boolean DEFAULT false NOT NULL,
    documentation_keywords jsonb DEFAULT '[]'::jsonb NOT NULL,
    describes_observed_calls boolean DEFAULT false NOT NULL,
    accepts_extended_examples boolean,
    CONSTRAINT registry_review_changed_fields_check CHECK ((changed_fields >= 0)),
    CONSTRAINT registry_review_format_check CHECK ((format >= 0)),
    CONSTRAINT registry_review_round_check CHECK ((round >= 0)),
    CONSTRAINT review_content_hash_is_sha256 CHECK (((content_hash)::text ~ '^[0-9a-f]{64}$'::text)),
    CONSTRAINT review_ended_exactly_when_not_open CHECK ((((NOT ((state)::text = 'open'::text)) AND (ended_at IS NOT NULL)) OR (((state)::text = 'open'::text) AND (ended_at IS NULL)))),
    CONSTRAINT review_ended_paired CHECK ((((ended_at IS NULL) AND (ended_by_id IS NULL)) OR ((ended_at IS NOT NULL) AND (ended_by_id IS NOT NULL)))),
    CONSTRAINT review_size_paired CHECK ((((changed_fields IS NULL) AND (is_breaking IS NULL)) OR ((changed_fields IS NOT NULL) AND (is_breaking IS NOT NULL)))),
    CONSTRAINT review_state_known CHECK (((state)::text = ANY (ARRAY[('open'::character varying)::text, ('approved'::character varying)::text, ('withdrawn'::character varying)::text, ('changes_requested'::character varying)::text])))
);

ALTER TABLE public.registry_review ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_review_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_reviewcheck (
    review_id bigint NOT NULL,
    checked_at timestamp with time zone NOT NULL,
    obstacle text NOT NULL
);

CREATE TABLE public.registry_reviewedcalls (
    id bigint NOT NULL,
    system_slug character varying(100) NOT NULL,
    counts jsonb NOT NULL,
    review_id bigint NOT NULL
);

ALTER TABLE public.registry_reviewedcalls ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_reviewedcalls_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_revision (
    id bigint NOT NULL,
    number integer NOT NULL,
    major integer NOT NULL,
    minor integer NOT NULL,
    state character varying(10) NOT NULL,
    document jsonb NOT NULL,
    format smallint NOT NULL,
    content_hash character varying(64) NOT NULL,
    section_hashes jsonb NOT NULL,
    lock_version integer NOT NULL,
    change_note text NOT NULL,
    created_at timestamp with time zone NOT NULL,
    updated_at timestamp with time zone NOT NULL,
    approved_at timestamp with time zone,
    based_on_id bigint,
    created_by_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    defaults jsonb DEFAULT '[]'::jsonb NOT NULL,
    edit_count integer DEFAULT 0 NOT NULL,
    stored_identities jsonb DEFAULT '{}'::jsonb NOT NULL,
    first_number integer,
    CONSTRAINT registry_revision_edit_count_check CHECK ((edit_count >= 0)),
    CONSTRAINT registry_revision_first_number_check CHECK ((first_number >= 0)),
    CONSTRAINT registry_revision_format_check CHECK ((format >= 0)),
    CONSTRAINT registry_revision_lock_version_check CHECK ((lock_version >= 0)),
    CONSTRAINT registry_revision_major_check CHECK ((major >= 0)),
    CONSTRAINT registry_revision_minor_check CHECK ((minor >= 0)),
    CONSTRAINT registry_revision_number_check CHECK ((number >= 0)),
    CONSTRAINT revision_approved_at_paired CHECK (((((state)::text = ANY (ARRAY[('approved'::character varying)::text, ('superseded'::character varying)::text])) AND (approved_at IS NOT NULL)) OR ((NOT ((state)::text = ANY (ARRAY[('approved'::character varying)::text, ('superseded'::character varying)::text]))) AND (approved_at IS NULL)))),
    CONSTRAINT revision_content_hash_is_sha256 CHECK (((content_hash)::text ~ '^[0-9a-f]{64}$'::text)),
    CONSTRAINT revision_state_known CHECK (((state)::text = ANY (ARRAY[('draft'::character varying)::text, ('in_review'::character varying)::text, ('approved'::character varying)::text, ('superseded'::character varying)::text, ('discarded'::character varying)::text])))
);

ALTER TABLE public.registry_revision ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_revision_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_rollout (
    id bigint NOT NULL,
    chosen_instances integer NOT NULL,
    total_instances integer NOT NULL,
    tolerance_percent smallint NOT NULL,
    started_at timestamp with time zone NOT NULL,
    due_at timestamp with time zone NOT NULL,
    new_calls bigint NOT NULL,
    new_errors bigint NOT NULL,
    old_calls bigint NOT NULL,
    old_errors bigint NOT NULL,
    state character varying(11) NOT NULL,
    ended_at timestamp with time zone,
    end_note character varying(500) NOT NULL,
    ended_by_id bigint,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    release_id bigint NOT NULL,
    revision_id bigint NOT NULL,
    started_by_id bigint NOT NULL,
    source character varying(200) DEFAULT ''::character varying NOT NULL,
    confirmed_contracts text[] DEFAULT '{}'::text[] NOT NULL,
    CONSTRAINT registry_rollout_chosen_instances_check CHECK ((chosen_instances >= 0)),
    CONSTRAINT registry_rollout_new_calls_check CHECK ((new_calls >= 0)),
    CONSTRAINT registry_rollout_new_errors_check CHECK ((new_errors >= 0)),
    CONSTRAINT registry_rollout_old_calls_check CHECK ((old_calls >= 0)),
    CONSTRAINT registry_rollout_old_errors_check CHECK ((old_errors >= 0)),
    CONSTRAINT registry_rollout_tolerance_percent_check CHECK ((tolerance_percent >= 0)),
    CONSTRAINT registry_rollout_total_instances_check CHECK ((total_instances >= 0)),
    CONSTRAINT rollout_due_after_start CHECK ((due_at > started_at)),
    CONSTRAINT rollout_ended_has_moment CHECK ((((NOT ((state)::text = 'running'::text)) AND (ended_at IS NOT NULL)) OR (((state)::text = 'running'::text) AND (ended_at IS NULL)))),
    CONSTRAINT rollout_state_known CHECK (((state)::text = ANY (ARRAY[('running'::character varying)::text, ('completed'::character varying)::text, ('rolled_back'::character varying)::text, ('replaced'::character varying)::text]))),
    CONSTRAINT rollout_to_some_instances CHECK (((chosen_instances > 0) AND (chosen_instances < total_instances)))
);

ALTER TABLE public.registry_rollout ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_rollout_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_rulereading (
    id bigint NOT NULL,
    read_at timestamp with time zone,
    problem character varying(500) NOT NULL,
    has_rules boolean NOT NULL,
    scrapes_registry boolean NOT NULL,
    has_alertmanager boolean,
    server_id bigint,
    external_labels jsonb DEFAULT '{}'::jsonb NOT NULL,
    overwritten_at timestamp with time zone,
    overwritten_label text DEFAULT ''::text NOT NULL
);

ALTER TABLE public.registry_rulereading ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_rulereading_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_savedview (
    id bigint NOT NULL,
    page character varying(20) NOT NULL,
    name character varying(60) NOT NULL,
    query character varying(2000) NOT NULL,
    is_shared boolean NOT NULL,
    owner_id bigint NOT NULL,
    CONSTRAINT saved_view_page_known CHECK (((page)::text = ANY (ARRAY[('integrations'::character varying)::text, ('systems'::character varying)::text, ('teams'::character varying)::text, ('topics'::character varying)::text, ('events'::character varying)::text])))
);

ALTER TABLE public.registry_savedview ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_savedview_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_scenarioresult (
    id bigint NOT NULL,
    content_hash character varying(64) NOT NULL,
    scenario character varying(300) NOT NULL,
    outcome character varying(10) NOT NULL,
    detail character varying(500) NOT NULL,
    url character varying(2000) NOT NULL,
    reported_at timestamp with time zone NOT NULL,
    person_id bigint,
    revision_id bigint NOT NULL,
    system_id bigint,
    verified_at timestamp with time zone,
    tested_hash character varying(64) DEFAULT ''::character varying NOT NULL,
    removed_in integer,
    is_withdrawn boolean DEFAULT false NOT NULL,
    CONSTRAINT registry_scenarioresult_removed_in_check CHECK ((removed_in >= 0)),
    CONSTRAINT scenario_result_has_reporter CHECK ((((person_id IS NULL) AND (system_id IS NOT NULL)) OR ((person_id IS NOT NULL) AND (system_id IS NULL)))),
    CONSTRAINT scenario_result_hash_is_sha256 CHECK (((content_hash)::text ~ '^[0-9a-f]{64}$'::text)),
    CONSTRAINT scenario_result_outcome_known CHECK (((outcome)::text = ANY (ARRAY[('passed'::character varying)::text, ('failed'::character varying)::text])))
);

ALTER TABLE public.registry_scenarioresult ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_scenarioresult_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_scheduledrelease (
    id bigint NOT NULL,
    due_at timestamp with time zone NOT NULL,
    reason character varying(500) NOT NULL,
    scheduled_at timestamp with time zone NOT NULL,
    state character varying(10) NOT NULL,
    ended_at timestamp with time zone,
    outcome_note character varying(500) NOT NULL,
    ended_by_id bigint,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    release_id bigint,
    revision_id bigint NOT NULL,
    scheduled_by_id bigint NOT NULL,
    confirmed_contracts text[] DEFAULT '{}'::text[] NOT NULL,
    CONSTRAINT scheduled_ended_has_moment CHECK ((((NOT ((state)::text = 'waiting'::text)) AND (ended_at IS NOT NULL)) OR (((state)::text = 'waiting'::text) AND (ended_at IS NULL)))),
    CONSTRAINT scheduled_for_later CHECK ((due_at > scheduled_at)),
    CONSTRAINT scheduled_released_has_release CHECK (((((state)::text = 'released'::text) AND (release_id IS NOT NULL)) OR ((NOT ((state)::text = 'released'::text)) AND (release_id IS NULL)))),
    CONSTRAINT scheduled_state_known CHECK (((state)::text = ANY (ARRAY[('waiting'::character varying)::text, ('released'::character varying)::text, ('cancelled'::character varying)::text, ('refused'::character varying)::text])))
);

ALTER TABLE public.registry_scheduledrelease ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_scheduledrelease_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_searchentry (
    id bigint NOT NULL,
    kind character varying(12) NOT NULL,
    pointer text NOT NULL,
    title text NOT NULL,
    anchor text NOT NULL,
    lines jsonb NOT NULL,
    vector tsvector NOT NULL,
    digest character varying(16) NOT NULL,
    integration_id bigint,
    word_order text DEFAULT ''::text NOT NULL
);

ALTER TABLE public.registry_searchentry ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_searchentry_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_searchword (
    id bigint NOT NULL,
    text character varying(60) NOT NULL
);

ALTER TABLE public.registry_searchword ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_searchword_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_sharedlimit (
    id bigint NOT NULL,
    contract character varying(100) NOT NULL,
    holders jsonb NOT NULL,
    hourly_calls jsonb NOT NULL,
    updated_at timestamp with time zone NOT NULL,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    system_id bigint NOT NULL,
    recent jsonb DEFAULT '{}'::jsonb NOT NULL
);

ALTER TABLE public.registry_sharedlimit ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_sharedlimit_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_sheetchoices (
    id bigint NOT NULL,
    person_id bigint NOT NULL,
    headings_hash character varying(64) NOT NULL,
    answers_json text NOT NULL
);

ALTER TABLE public.registry_sheetchoices ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_sheetchoices_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_shelveddescription (
    id bigint NOT NULL,
    name character varying(100) NOT NULL,
    is_removed boolean NOT NULL,
    sha256 character varying(64) NOT NULL,
    content bytea NOT NULL,
    saved_at timestamp with time zone NOT NULL,
    other_columns jsonb NOT NULL,
    entries jsonb NOT NULL,
    draft_id bigint NOT NULL
);

ALTER TABLE public.registry_shelveddescription ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_shelveddescription_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_shelveddraft (
    id bigint NOT NULL,
    editor_ids bigint[] NOT NULL,
    shelved_at timestamp with time zone NOT NULL,
    revision_id bigint NOT NULL,
    shelved_by_id bigint NOT NULL
);

ALTER TABLE public.registry_shelveddraft ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_shelveddraft_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_signin (
    id bigint NOT NULL,
    session_key character varying(40) NOT NULL,
    method character varying(20) NOT NULL,
    ip character varying(45) NOT NULL,
    user_agent character varying(300) NOT NULL,
    created_at timestamp with time zone NOT NULL,
    person_id bigint NOT NULL,
    CONSTRAINT sign_in_method_known CHECK (((method)::text = ANY (ARRAY[('password'::character varying)::text, ('second_factor'::character varying)::text, ('passkey'::character varying)::text, ('sso'::character varying)::text])))
);

ALTER TABLE public.registry_signin ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_signin_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_signoff (
    id bigint NOT NULL,
    role character varying(20) NOT NULL,
    username character varying(150) NOT NULL,
    printed_name character varying(310) NOT NULL,
    meaning text NOT NULL,
    content_hash character varying(64) NOT NULL,
    section_hashes jsonb NOT NULL,
    saw jsonb NOT NULL,
    signed_at timestamp with time zone NOT NULL,
    key_id character varying(16) NOT NULL,
    signature character varying(88) NOT NULL,
    voided_at timestamp with time zone,
    void_reason text,
    person_id bigint NOT NULL,
    review_id bigint NOT NULL,
    authority_id bigint NOT NULL,
    carried_from_id bigint,
    carried_signature character varying(88) NOT NULL,
    on_behalf_of character varying(400) NOT NULL,
    is_withdrawn boolean DEFAULT false NOT NULL,
    CONSTRAINT sign_off_content_hash_is_sha256 CHECK (((content_hash)::text ~ '^[0-9a-f]{64}$'::text)),
    CONSTRAINT sign_off_role_known CHECK (((role)::text = ANY (ARRAY[('author'::character varying)::text, ('consumer_lead'::character varying)::text, ('provider_lead'::character varying)::text, ('platform'::character varying)::text, ('privacy'::character varying)::text, ('security'::character varying)::text, ('approver'::character varying)::text]))),
    CONSTRAINT sign_off_voided_paired CHECK ((((void_reason IS NULL) AND (voided_at IS NULL)) OR ((void_reason IS NOT NULL) AND (voided_at IS NOT NULL))))
);

ALTER TABLE public.registry_signoff ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_signoff_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_sourcedestination (
    id bigint NOT NULL,
    topic character varying(300) NOT NULL,
    topic_kind character varying(20) NOT NULL,
    origin character varying(300) NOT NULL,
    consumer character varying(300) NOT NULL,
    is_designed boolean NOT NULL,
    proposed_at timestamp with time zone NOT NULL,
    confirmed_at timestamp with time zone,
    confirmed_by_id bigint,
    proposed_by_id bigint NOT NULL,
    source_id bigint NOT NULL,
    inherits_design boolean DEFAULT false NOT NULL,
    CONSTRAINT destination_confirmed CHECK ((((confirmed_at IS NULL) AND (confirmed_by_id IS NULL)) OR ((confirmed_at IS NOT NULL) AND (confirmed_by_id IS NOT NULL)))),
    CONSTRAINT destination_confirmed_by_another CHECK (((confirmed_by_id IS NULL) OR (NOT ((confirmed_by_id = proposed_by_id) AND (confirmed_by_id IS NOT NULL))))),
    CONSTRAINT destination_has_topic CHECK (((NOT ((topic)::text = ''::text)) AND (NOT ((origin)::text = ''::text))))
);

ALTER TABLE public.registry_sourcedestination ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_sourcedestination_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_storedcondition (
    id bigint NOT NULL,
    kind character varying(30) NOT NULL,
    level smallint NOT NULL,
    label text NOT NULL,
    title text NOT NULL,
    detail text NOT NULL,
    step jsonb NOT NULL,
    subject text NOT NULL,
    since timestamp with time zone NOT NULL,
    is_internal boolean NOT NULL,
    is_installation_wide boolean NOT NULL,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    CONSTRAINT registry_storedcondition_level_check CHECK ((level >= 0))
);

ALTER TABLE public.registry_storedcondition ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_storedcondition_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_survey (
    id bigint NOT NULL,
    taken_at timestamp with time zone NOT NULL,
    covers timestamp with time zone,
    integrations integer NOT NULL,
    found integer NOT NULL,
    CONSTRAINT registry_survey_found_check CHECK ((found >= 0)),
    CONSTRAINT registry_survey_integrations_check CHECK ((integrations >= 0))
);

ALTER TABLE public.registry_survey ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_survey_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_surveyfinding (
    id bigint NOT NULL,
    version character varying(20) NOT NULL,
    state character varying(10) NOT NULL,
    code character varying(60) NOT NULL,
    severity character varying(10) NOT NULL,
    path text NOT NULL,
    message text NOT NULL,
    mend text NOT NULL,
    elsewhere jsonb NOT NULL,
    integration_id bigint NOT NULL,
    survey_id bigint NOT NULL,
    cause text DEFAULT ''::text NOT NULL,
    involved_slugs text[],
    CONSTRAINT survey_finding_severity_known CHECK (((severity)::text = ANY (ARRAY[('error'::character varying)::text, ('warning'::character varying)::text, ('hint'::character varying)::text])))
);

ALTER TABLE public.registry_surveyfinding ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_surveyfinding_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_syntheticcheck (
    id bigint NOT NULL,
    contract character varying(100) NOT NULL,
    path character varying(2000) NOT NULL,
    secret character varying(100) NOT NULL,
    started_at timestamp with time zone NOT NULL,
    due_at timestamp with time zone,
    outcome character varying(10) NOT NULL,
    detail character varying(500) NOT NULL,
    duration_ms integer,
    checked_at timestamp with time zone,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    started_by_id bigint NOT NULL,
    stale_at timestamp with time zone,
    is_paused boolean DEFAULT false NOT NULL,
    target_hash character varying(64) DEFAULT ''::character varying NOT NULL,
    client_secret character varying(100) DEFAULT ''::character varying NOT NULL,
    is_endpoint_signed boolean DEFAULT false NOT NULL,
    token_endpoint character varying(2000) DEFAULT ''::character varying NOT NULL,
    CONSTRAINT registry_syntheticcheck_duration_ms_check CHECK ((duration_ms >= 0)),
    CONSTRAINT synthetic_check_client CHECK (((((client_secret)::text = ''::text) AND ((token_endpoint)::text = ''::text)) OR ((NOT ((token_endpoint)::text = ''::text)) AND (NOT ((client_secret)::text = ''::text))))),
    CONSTRAINT synthetic_check_outcome CHECK (((outcome)::text = ANY (ARRAY[(''::character varying)::text, ('passed'::character varying)::text, ('failed'::character varying)::text]))),
    CONSTRAINT synthetic_check_run CHECK ((((checked_at IS NULL) AND (duration_ms IS NULL)) OR ((checked_at IS NOT NULL) AND (duration_ms IS NOT NULL))))
);

ALTER TABLE public.registry_syntheticcheck ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_syntheticcheck_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_syntheticcheckhour (
    id bigint NOT NULL,
    hour timestamp with time zone NOT NULL,
    passed integer NOT NULL,
    failed integer NOT NULL,
    synthetic_check_id bigint NOT NULL,
    CONSTRAINT registry_syntheticcheckhour_failed_check CHECK ((failed >= 0)),
    CONSTRAINT registry_syntheticcheckhour_passed_check CHECK ((passed >= 0))
);

ALTER TABLE public.registry_syntheticcheckhour ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_syntheticcheckhour_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_syntheticcheckoutage (
    id bigint NOT NULL,
    started_at timestamp with time zone NOT NULL,
    ended_at timestamp with time zone,
    detail character varying(500) NOT NULL,
    synthetic_check_id bigint NOT NULL,
    CONSTRAINT synthetic_outage_ends_after CHECK (((ended_at IS NULL) OR (ended_at >= started_at)))
);

ALTER TABLE public.registry_syntheticcheckoutage ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_syntheticcheckoutage_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_system (
    id bigint NOT NULL,
    slug character varying(100) NOT NULL,
    name character varying(200) NOT NULL,
    description text NOT NULL,
    team_id bigint,
    contact character varying(300) DEFAULT ''::character varying NOT NULL,
    is_external boolean DEFAULT false NOT NULL,
    status_page_url character varying(500) DEFAULT ''::character varying NOT NULL,
    vendor character varying(200) DEFAULT ''::character varying NOT NULL,
    custom_fields jsonb DEFAULT '{}'::jsonb NOT NULL,
    CONSTRAINT system_slug_is_plain CHECK (((slug)::text ~ '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$'::text))
);

ALTER TABLE public.registry_system ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_system_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_tag (
    id bigint NOT NULL,
    slug character varying(50) NOT NULL,
    CONSTRAINT tag_slug_is_plain CHECK (((slug)::text ~ '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$'::text))
);

ALTER TABLE public.registry_tag ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_tag_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_tagging (
    id bigint NOT NULL,
    integration_id bigint NOT NULL,
    tag_id bigint NOT NULL
);

ALTER TABLE public.registry_tagging ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_tagging_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_team (
    id bigint NOT NULL,
    slug character varying(100) NOT NULL,
    name character varying(200) NOT NULL,
    contact character varying(300) NOT NULL,
    is_platform boolean NOT NULL,
    is_privacy boolean DEFAULT false NOT NULL,
    is_security boolean DEFAULT false NOT NULL,
    merged_teams jsonb DEFAULT '{}'::jsonb NOT NULL,
    CONSTRAINT team_slug_is_plain CHECK (((slug)::text ~ '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$'::text))
);

ALTER TABLE public.registry_team ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_team_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_telemetryserver (
    id bigint NOT NULL,
    url character varying(500) NOT NULL,
    username character varying(200) NOT NULL,
    sealed_secret text NOT NULL,
    tenant_header character varying(100) NOT NULL,
    tenant character varying(200) NOT NULL,
    authority text NOT NULL,
    label_filter character varying(500) NOT NULL,
    calls_query text NOT NULL,
    errors_query text NOT NULL,
    latency_query text NOT NULL,
    silent_after_minutes integer NOT NULL,
    changed_at timestamp with time zone NOT NULL,
    read_at timestamp with time zone,
    complete_since timestamp with time zone,
    problem character varying(500) NOT NULL,
    sources jsonb NOT NULL,
    environment_id bigint NOT NULL,
    metrics jsonb DEFAULT '[]'::jsonb NOT NULL,
    past jsonb DEFAULT '{}'::jsonb NOT NULL,
    CONSTRAINT registry_telemetryserver_silent_after_minutes_check CHECK ((silent_after_minutes >= 0)),
    CONSTRAINT telemetry_server_has_url CHECK ((NOT ((url)::text = ''::text)))
);

ALTER TABLE public.registry_telemetryserver ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_telemetryserver_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_thread (
    id bigint NOT NULL,
    path character varying(500) NOT NULL,
    opened_at timestamp with time zone NOT NULL,
    updated_at timestamp with time zone NOT NULL,
    resolved_at timestamp with time zone,
    opened_by_id bigint NOT NULL,
    resolved_by_id bigint,
    review_id bigint,
    revision_id bigint NOT NULL,
    place text DEFAULT ''::text NOT NULL,
    value_hash character varying(64) DEFAULT ''::character varying NOT NULL,
    CONSTRAINT thread_resolved_paired CHECK ((((resolved_at IS NULL) AND (resolved_by_id IS NULL)) OR ((resolved_at IS NOT NULL) AND (resolved_by_id IS NOT NULL))))
);

ALTER TABLE public.registry_thread ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_thread_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_token (
    id bigint NOT NULL,
    kind character varying(10) NOT NULL,
    name character varying(100) NOT NULL,
    prefix character varying(12) NOT NULL,
    digest character varying(64) NOT NULL,
    created_at timestamp with time zone NOT NULL,
    expires_at timestamp with time zone,
    revoked_at timestamp with time zone,
    last_used_at timestamp with time zone,
    created_by_id bigint NOT NULL,
    environment_id bigint,
    person_id bigint,
    system_id bigint,
    is_read_only boolean DEFAULT false NOT NULL,
    rotated_at timestamp with time zone,
    expiry_announced_at timestamp with time zone,
    pinned_release character varying(20) DEFAULT ''::character varying NOT NULL,
    CONSTRAINT token_digest_is_sha256 CHECK (((digest)::text ~ '^[0-9a-f]{64}$'::text)),
    CONSTRAINT token_kind_has_its_fields CHECK ((((environment_id IS NOT NULL) AND ((kind)::text = 'service'::text) AND (person_id IS NULL) AND (system_id IS NOT NULL)) OR ((environment_id IS NULL) AND ((kind)::text = 'personal'::text) AND (person_id IS NOT NULL) AND (system_id IS NULL))))
);

ALTER TABLE public.registry_token ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_token_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_tokenchanges (
    number bigint NOT NULL,
    is_only boolean DEFAULT true NOT NULL,
    CONSTRAINT token_changes_is_one_row CHECK (is_only)
);

CREATE TABLE public.registry_trafficday (
    id bigint NOT NULL,
    contract character varying(300) NOT NULL,
    day date NOT NULL,
    calls bigint NOT NULL,
    failures bigint NOT NULL,
    retries bigint NOT NULL,
    timeouts bigint NOT NULL,
    latency bigint[] NOT NULL,
    first_minute timestamp with time zone NOT NULL,
    last_minute timestamp with time zone NOT NULL,
    active_minutes integer NOT NULL,
    last_minute_attempts bigint NOT NULL,
    busiest_minute_attempts bigint NOT NULL,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    cancelled bigint DEFAULT 0 NOT NULL,
    failure_latency bigint[] DEFAULT '{}'::bigint[] NOT NULL,
    longest_open_ms bigint DEFAULT 0 NOT NULL,
    own_timeout_ms bigint,
    rescued bigint DEFAULT 0 NOT NULL,
    slowest_success_ms bigint DEFAULT 0 NOT NULL,
    success_latency bigint[] DEFAULT '{}'::bigint[] NOT NULL,
    whole_calls bigint DEFAULT 0 NOT NULL,
    CONSTRAINT registry_trafficday_active_minutes_check CHECK ((active_minutes >= 0)),
    CONSTRAINT registry_trafficday_busiest_minute_attempts_check CHECK ((busiest_minute_attempts >= 0)),
    CONSTRAINT registry_trafficday_calls_check CHECK ((calls >= 0)),
    CONSTRAINT registry_trafficday_cancelled_check CHECK ((cancelled >= 0)),
    CONSTRAINT registry_trafficday_failures_check CHECK ((failures >= 0)),
    CONSTRAINT registry_trafficday_last_minute_attempts_check CHECK ((last_minute_attempts >= 0)),
    CONSTRAINT registry_trafficday_longest_open_ms_check CHECK ((longest_open_ms >= 0)),
    CONSTRAINT registry_trafficday_own_timeout_ms_check CHECK ((own_timeout_ms >= 0)),
    CONSTRAINT registry_trafficday_rescued_check CHECK ((rescued >= 0)),
    CONSTRAINT registry_trafficday_retries_check CHECK ((retries >= 0)),
    CONSTRAINT registry_trafficday_slowest_success_ms_check CHECK ((slowest_success_ms >= 0)),
    CONSTRAINT registry_trafficday_timeouts_check CHECK ((timeouts >= 0)),
    CONSTRAINT registry_trafficday_whole_calls_check CHECK ((whole_calls >= 0))
);

ALTER TABLE public.registry_trafficday ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_trafficday_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_trafficminute (
    id bigint NOT NULL,
    contract character varying(300) NOT NULL,
    minute timestamp with time zone NOT NULL,
    calls bigint NOT NULL,
    failures bigint NOT NULL,
    retries bigint NOT NULL,
    rejected bigint NOT NULL,
    timeouts bigint NOT NULL,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    refused bigint,
    credential_failures bigint DEFAULT 0 NOT NULL,
    not_found bigint,
    CONSTRAINT registry_trafficminute_calls_check CHECK ((calls >= 0)),
    CONSTRAINT registry_trafficminute_credential_failures_check CHECK ((credential_failures >= 0)),
    CONSTRAINT registry_trafficminute_failures_check CHECK ((failures >= 0)),
    CONSTRAINT registry_trafficminute_not_found_check CHECK ((not_found >= 0)),
    CONSTRAINT registry_trafficminute_refused_check CHECK ((refused >= 0)),
    CONSTRAINT registry_trafficminute_rejected_check CHECK ((rejected >= 0)),
    CONSTRAINT registry_trafficminute_retries_check CHECK ((retries >= 0)),
    CONSTRAINT registry_trafficminute_timeouts_check CHECK ((timeouts >= 0))
);

ALTER TABLE public.registry_trafficminute ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_trafficminute_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_trafficsnapshot (
    id bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    calls bigint NOT NULL,
    failures bigint NOT NULL,
    rejected bigint NOT NULL,
    latency bigint[] NOT NULL,
    total_id bigint NOT NULL,
    CONSTRAINT registry_trafficsnapshot_calls_check CHECK ((calls >= 0)),
    CONSTRAINT registry_trafficsnapshot_failures_check CHECK ((failures >= 0)),
    CONSTRAINT registry_trafficsnapshot_rejected_check CHECK ((rejected >= 0))
);

ALTER TABLE public.registry_trafficsnapshot ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_trafficsnapshot_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_traffictotal (
    id bigint NOT NULL,
    contract character varying(300) NOT NULL,
    calls bigint NOT NULL,
    failures bigint NOT NULL,
    retries bigint NOT NULL,
    rejected bigint NOT NULL,
    timeouts bigint NOT NULL,
    latency bigint[] NOT NULL,
    environment_id bigint NOT NULL,
    integration_id bigint NOT NULL,
    attempts bigint DEFAULT 0 NOT NULL,
    failed_attempts bigint DEFAULT 0 NOT NULL,
    refused bigint,
    CONSTRAINT registry_traffictotal_attempts_check CHECK ((attempts >= 0)),
    CONSTRAINT registry_traffictotal_calls_check CHECK ((calls >= 0)),
    CONSTRAINT registry_traffictotal_failed_attempts_check CHECK ((failed_attempts >= 0)),
    CONSTRAINT registry_traffictotal_failures_check CHECK ((failures >= 0)),
    CONSTRAINT registry_traffictotal_refused_check CHECK ((refused >= 0)),
    CONSTRAINT registry_traffictotal_rejected_check CHECK ((rejected >= 0)),
    CONSTRAINT registry_traffictotal_retries_check CHECK ((retries >= 0)),
    CONSTRAINT registry_traffictotal_timeouts_check CHECK ((timeouts >= 0))
);

ALTER TABLE public.registry_traffictotal ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_traffictotal_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_unservedday (
    id bigint NOT NULL,
    contract character varying(300) NOT NULL,
    day date NOT NULL,
    calls bigint NOT NULL,
    failures bigint NOT NULL,
    retries bigint NOT NULL,
    timeouts bigint NOT NULL,
    latency bigint[] NOT NULL,
    whole_calls bigint DEFAULT 0 NOT NULL,
    success_latency bigint[] DEFAULT '{}'::bigint[] NOT NULL,
    failure_latency bigint[] DEFAULT '{}'::bigint[] NOT NULL,
    slowest_success_ms bigint DEFAULT 0 NOT NULL,
    longest_open_ms bigint DEFAULT 0 NOT NULL,
    rescued bigint DEFAULT 0 NOT NULL,
    cancelled bigint DEFAULT 0 NOT NULL,
    own_timeout_ms bigint,
    first_minute timestamp with time zone NOT NULL,
    last_minute timestamp with time zone NOT NULL,
    active_minutes integer NOT NULL,
    last_minute_attempts bigint NOT NULL,
    busiest_minute_attempts bigint NOT NULL,
    integration_name character varying(100) NOT NULL,
    environment_id bigint NOT NULL,
    system_id bigint NOT NULL,
    CONSTRAINT registry_unservedday_active_minutes_check CHECK ((active_minutes >= 0)),
    CONSTRAINT registry_unservedday_busiest_minute_attempts_check CHECK ((busiest_minute_attempts >= 0)),
    CONSTRAINT registry_unservedday_calls_check CHECK ((calls >= 0)),
    CONSTRAINT registry_unservedday_cancelled_check CHECK ((cancelled >= 0)),
    CONSTRAINT registry_unservedday_failures_check CHECK ((failures >= 0)),
    CONSTRAINT registry_unservedday_last_minute_attempts_check CHECK ((last_minute_attempts >= 0)),
    CONSTRAINT registry_unservedday_longest_open_ms_check CHECK ((longest_open_ms >= 0)),
    CONSTRAINT registry_unservedday_own_timeout_ms_check CHECK ((own_timeout_ms >= 0)),
    CONSTRAINT registry_unservedday_rescued_check CHECK ((rescued >= 0)),
    CONSTRAINT registry_unservedday_retries_check CHECK ((retries >= 0)),
    CONSTRAINT registry_unservedday_slowest_success_ms_check CHECK ((slowest_success_ms >= 0)),
    CONSTRAINT registry_unservedday_timeouts_check CHECK ((timeouts >= 0)),
    CONSTRAINT registry_unservedday_whole_calls_check CHECK ((whole_calls >= 0))
);

ALTER TABLE public.registry_unservedday ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_unservedday_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_unservedtotal (
    id bigint NOT NULL,
    instance_id bigint NOT NULL,
    started_at timestamp with time zone NOT NULL,
    reported_at timestamp with time zone NOT NULL,
    counters jsonb NOT NULL
);

ALTER TABLE public.registry_unservedtotal ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_unservedtotal_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_upload (
    key uuid NOT NULL,
    filename character varying(200) NOT NULL,
    format character varying(40) NOT NULL,
    content bytea NOT NULL,
    sha256 character varying(64) NOT NULL,
    created_at timestamp with time zone NOT NULL,
    person_id bigint NOT NULL,
    CONSTRAINT upload_sha256_is_one CHECK (((sha256)::text ~ '^[0-9a-f]{64}$'::text))
);

CREATE TABLE public.registry_viewedsection (
    id bigint NOT NULL,
    section character varying(30) NOT NULL,
    section_hash character varying(64) NOT NULL,
    person_id bigint NOT NULL,
    revision_id bigint NOT NULL,
    CONSTRAINT viewed_section_hash_is_sha256 CHECK (((section_hash)::text ~ '^[0-9a-f]{64}$'::text))
);

ALTER TABLE public.registry_viewedsection ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_viewedsection_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_visit (
    id bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    person_id bigint NOT NULL,
    review_id bigint NOT NULL,
    revision_id bigint NOT NULL,
    earlier_round integer,
    CONSTRAINT registry_visit_earlier_round_check CHECK ((earlier_round >= 0))
);

ALTER TABLE public.registry_visit ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_visit_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_webhook (
    id bigint NOT NULL,
    name character varying(200) NOT NULL,
    url character varying(2000) NOT NULL,
    kinds character varying(60)[] NOT NULL,
    sealed_secret text NOT NULL,
    is_active boolean NOT NULL,
    created_at timestamp with time zone NOT NULL,
    created_by_id bigint NOT NULL,
    replaced_secret text DEFAULT ''::text NOT NULL,
    replaced_until timestamp with time zone,
    format character varying(20) DEFAULT 'cloudevents'::character varying NOT NULL,
    sealed_url text DEFAULT ''::text NOT NULL,
    team character varying(100) DEFAULT ''::character varying NOT NULL,
    CONSTRAINT webhook_chat_url_sealed CHECK (((((format)::text = 'cloudevents'::text) AND (sealed_url = ''::text)) OR (((format)::text = ANY (ARRAY[('slack'::character varying)::text, ('teams'::character varying)::text])) AND (sealed_url > ''::text))))
);

ALTER TABLE public.registry_webhook ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_webhook_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.registry_withholding (
    id bigint NOT NULL,
    text text NOT NULL,
    reason character varying(100) NOT NULL,
    at timestamp with time zone NOT NULL,
    reversed_at timestamp with time zone,
    by_id bigint NOT NULL,
    reversed_by_id bigint,
    CONSTRAINT withholding_reversed_paired CHECK ((((reversed_at IS NULL) AND (reversed_by_id IS NULL)) OR ((reversed_at IS NOT NULL) AND (reversed_by_id IS NOT NULL))))
);

ALTER TABLE public.registry_withholding ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.registry_withholding_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.socialaccount_socialaccount (
    id integer NOT NULL,
    provider character varying(200) NOT NULL,
    uid character varying(191) NOT NULL,
    last_login timestamp with time zone NOT NULL,
    date_joined timestamp with time zone NOT NULL,
    extra_data jsonb NOT NULL,
    user_id bigint NOT NULL
);

ALTER TABLE public.socialaccount_socialaccount ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.socialaccount_socialaccount_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.socialaccount_socialapp (
    id integer NOT NULL,
    provider character varying(30) NOT NULL,
    name character varying(40) NOT NULL,
    client_id character varying(191) NOT NULL,
    secret character varying(191) NOT NULL,
    key character varying(191) NOT NULL,
    provider_id character varying(200) NOT NULL,
    settings jsonb NOT NULL
);

ALTER TABLE public.socialaccount_socialapp ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.socialaccount_socialapp_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.socialaccount_socialtoken (
    id integer NOT NULL,
    token text NOT NULL,
    token_secret text NOT NULL,
    expires_at timestamp with time zone,
    account_id integer NOT NULL,
    app_id integer
);

ALTER TABLE public.socialaccount_socialtoken ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.socialaccount_socialtoken_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

ALTER TABLE ONLY public.account_emailaddress
    ADD CONSTRAINT account_emailaddress_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.account_emailaddress
    ADD CONSTRAINT account_emailaddress_user_id_email_987c8728_uniq UNIQUE (user_id, email);

ALTER TABLE ONLY public.account_emailconfirmation
    ADD CONSTRAINT account_emailconfirmation_key_key UNIQUE (key);

ALTER TABLE ONLY public.account_emailconfirmation
    ADD CONSTRAINT account_emailconfirmation_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_alert
    ADD CONSTRAINT alert_once_per_start UNIQUE (integration_id, fingerprint, started_at);

ALTER TABLE ONLY public.registry_redriveattempt
    ADD CONSTRAINT attempt_number_once UNIQUE (letter_id, number);

ALTER TABLE ONLY public.registry_broker
    ADD CONSTRAINT broker_once_per_environment UNIQUE (slug, environment_id);

ALTER TABLE ONLY public.registry_changesetentry
    ADD CONSTRAINT change_set_entry_once UNIQUE (change_set_id, integration_id);

ALTER TABLE ONLY public.registry_chaincheckpoint
    ADD CONSTRAINT checkpoint_once UNIQUE (chain, sequence);

ALTER TABLE ONLY public.registry_consumerlag
    ADD CONSTRAINT consumer_lag_once UNIQUE (broker_id, topic, consumer_group);

ALTER TABLE ONLY public.registry_contribution
    ADD CONSTRAINT contribution_once UNIQUE (revision_id, person_id);

ALTER TABLE ONLY public.registry_announceddeprecation
    ADD CONSTRAINT deprecation_announced_once UNIQUE (provider_slug, route, sunset, team_slug);

ALTER TABLE ONLY public.registry_depthreading
    ADD CONSTRAINT depth_once_per_minute UNIQUE (source_id, minute);

ALTER TABLE ONLY public.registry_description
    ADD CONSTRAINT description_once UNIQUE (revision_id, name);

ALTER TABLE ONLY public.registry_sourcedestination
    ADD CONSTRAINT destination_once_per_origin UNIQUE (source_id, origin, consumer);

ALTER TABLE ONLY public.registry_disruption
    ADD CONSTRAINT disruption_once UNIQUE (kind, key);

ALTER TABLE ONLY public.django_admin_log
    ADD CONSTRAINT django_admin_log_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.django_session
    ADD CONSTRAINT django_session_pkey PRIMARY KEY (session_key);

ALTER TABLE ONLY public.registry_draftedit
    ADD CONSTRAINT draft_edit_number_once UNIQUE (revision_id, number);

ALTER TABLE ONLY public.registry_event
    ADD CONSTRAINT event_sequence_once UNIQUE (chain, sequence);

ALTER TABLE ONLY public.registry_failedtest
    ADD CONSTRAINT failed_test_of_person UNIQUE (revision_id, scenario, key, person_id);

ALTER TABLE ONLY public.registry_failedtest
    ADD CONSTRAINT failed_test_of_system UNIQUE (revision_id, scenario, key, system_id);

ALTER TABLE ONLY public.registry_filedelivery
    ADD CONSTRAINT file_delivery_once UNIQUE (feed_id, stated_at, name);

ALTER TABLE ONLY public.registry_fileexcuse
    ADD CONSTRAINT file_excuse_once UNIQUE (feed_id, ends_at, starts_at);

ALTER TABLE ONLY public.registry_filefeed
    ADD CONSTRAINT file_feed_once UNIQUE (integration_id, environment_id, contract);

ALTER TABLE ONLY public.registry_filerun
    ADD CONSTRAINT file_run_once UNIQUE (feed_id, scheduled_at);

ALTER TABLE ONLY public.registry_followedsource
    ADD CONSTRAINT followed_source_once UNIQUE (integration_id, url);

ALTER TABLE ONLY public.registry_formeridentity
    ADD CONSTRAINT former_identity_once UNIQUE (provider, uid, person_id);

ALTER TABLE ONLY public.registry_grouphour
    ADD CONSTRAINT group_hour_once UNIQUE (group_id, hour);

ALTER TABLE ONLY public.registry_deadlettergroup
    ADD CONSTRAINT group_once_per_source UNIQUE (source_id, key);

ALTER TABLE ONLY public.registry_handover
    ADD CONSTRAINT handover_once UNIQUE (integration_id, system_slug, named_team_slug);

ALTER TABLE ONLY public.registry_healthpoint
    ADD CONSTRAINT health_point_once UNIQUE (integration_id, environment_id, step_seconds, starts_at);

ALTER TABLE ONLY public.registry_indexedfinding
    ADD CONSTRAINT indexed_finding_once UNIQUE (revision_id, code, severity);

ALTER TABLE ONLY public.registry_instance
    ADD CONSTRAINT instance_once_per_place UNIQUE (system_id, environment_id, name);

ALTER TABLE ONLY public.registry_redriveitem
    ADD CONSTRAINT item_once_per_redrive UNIQUE (job_id, letter_id);

ALTER TABLE ONLY public.registry_redriveitem
    ADD CONSTRAINT item_position_once UNIQUE (job_id, "position");

ALTER TABLE ONLY public.registry_judgement
    ADD CONSTRAINT judgement_once UNIQUE (integration_id, environment_id);

ALTER TABLE ONLY public.registry_listpreference
    ADD CONSTRAINT list_preference_once UNIQUE (person_id, page);

ALTER TABLE ONLY public.registry_loadedroutes
    ADD CONSTRAINT loaded_routes_once UNIQUE (integration_id, alertmanager_id);

ALTER TABLE ONLY public.registry_loadedrules
    ADD CONSTRAINT loaded_rules_once UNIQUE (integration_id, reading_id);

ALTER TABLE ONLY public.registry_measurement
    ADD CONSTRAINT measurement_once UNIQUE (consumer, provider, environment_id);

ALTER TABLE ONLY public.registry_membership
    ADD CONSTRAINT membership_once_per_team UNIQUE (team_id, person_id);

ALTER TABLE ONLY public.registry_messagehour
    ADD CONSTRAINT messages_once_per_hour UNIQUE (integration_id, environment_id, topic, consumer_group, hour);

ALTER TABLE ONLY public.registry_lettermove
    ADD CONSTRAINT move_once_per_version UNIQUE (letter_id, version);

ALTER TABLE ONLY public.registry_namerule
    ADD CONSTRAINT name_rule_once UNIQUE (name, callee);

ALTER TABLE ONLY public.registry_nudge
    ADD CONSTRAINT nudge_once UNIQUE (review_id, kind, turn);

ALTER TABLE ONLY public.registry_observedday
    ADD CONSTRAINT observed_day_once UNIQUE (pair_id, day);

ALTER TABLE ONLY public.registry_observedpair
    ADD CONSTRAINT observed_pair_once UNIQUE (server_id, source, client_name, server_name);

ALTER TABLE ONLY public.registry_observedreading
    ADD CONSTRAINT observed_reading_once UNIQUE (integration_id, environment_id, contract);

ALTER TABLE ONLY public.registry_observedtopic
    ADD CONSTRAINT observed_topic_once UNIQUE (broker_id, name);

ALTER TABLE ONLY public.registry_pendingpromotion
    ADD CONSTRAINT pending_promotion_once UNIQUE (integration_id, environment_id);

ALTER TABLE ONLY public.registry_accesspolicy
    ADD CONSTRAINT registry_accesspolicy_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_alert
    ADD CONSTRAINT registry_alert_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_alertingtoken
    ADD CONSTRAINT registry_alertingtoken_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_alertingtoken
    ADD CONSTRAINT registry_alertingtoken_purpose_key UNIQUE (purpose);

ALTER TABLE ONLY public.registry_alertmanager
    ADD CONSTRAINT registry_alertmanager_environment_id_key UNIQUE (environment_id);

ALTER TABLE ONLY public.registry_alertmanager
    ADD CONSTRAINT registry_alertmanager_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_alerttest
    ADD CONSTRAINT registry_alerttest_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_announceddeprecation
    ADD CONSTRAINT registry_announceddeprecation_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_approvalrule
    ADD CONSTRAINT registry_approvalrule_name_key UNIQUE (name);

ALTER TABLE ONLY public.registry_approvalrule
    ADD CONSTRAINT registry_approvalrule_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_attachedfile
    ADD CONSTRAINT registry_attachedfile_pkey PRIMARY KEY (sha256);

ALTER TABLE ONLY public.registry_authenticatorapp
    ADD CONSTRAINT registry_authenticatorapp_person_id_key UNIQUE (person_id);

ALTER TABLE ONLY public.registry_authenticatorapp
    ADD CONSTRAINT registry_authenticatorapp_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_broker
    ADD CONSTRAINT registry_broker_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_chaincheckpoint
    ADD CONSTRAINT registry_chaincheckpoint_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_chainhead
    ADD CONSTRAINT registry_chainhead_pkey PRIMARY KEY (chain);

ALTER TABLE ONLY public.registry_changeset
    ADD CONSTRAINT registry_changeset_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_changesetentry
    ADD CONSTRAINT registry_changesetentry_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_changesetentry
    ADD CONSTRAINT registry_changesetentry_review_id_key UNIQUE (review_id);

ALTER TABLE ONLY public.registry_changesetrun
    ADD CONSTRAINT registry_changesetrun_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_changesetstep
    ADD CONSTRAINT registry_changesetstep_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_comment
    ADD CONSTRAINT registry_comment_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_commentversion
    ADD CONSTRAINT registry_commentversion_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_compatibility
    ADD CONSTRAINT registry_compatibility_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_consumerlag
    ADD CONSTRAINT registry_consumerlag_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_contribution
    ADD CONSTRAINT registry_contribution_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_customfield
    ADD CONSTRAINT registry_customfield_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_customfield
    ADD CONSTRAINT registry_customfield_slug_key UNIQUE (slug);

ALTER TABLE ONLY public.registry_databasemark
    ADD CONSTRAINT registry_databasemark_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_deadletter
    ADD CONSTRAINT registry_deadletter_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_deadlettergroup
    ADD CONSTRAINT registry_deadlettergroup_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_deadlettersource
    ADD CONSTRAINT registry_deadlettersource_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_delegation
    ADD CONSTRAINT registry_delegation_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_delivery
    ADD CONSTRAINT registry_delivery_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_deliveryattempt
    ADD CONSTRAINT registry_deliveryattempt_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_depthreading
    ADD CONSTRAINT registry_depthreading_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_description
    ADD CONSTRAINT registry_description_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_disruption
    ADD CONSTRAINT registry_disruption_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_disruptionwatch
    ADD CONSTRAINT registry_disruptionwatch_kind_key UNIQUE (kind);

ALTER TABLE ONLY public.registry_disruptionwatch
    ADD CONSTRAINT registry_disruptionwatch_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_draftedit
    ADD CONSTRAINT registry_draftedit_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_environment
    ADD CONSTRAINT registry_environment_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_environment
    ADD CONSTRAINT registry_environment_slug_key UNIQUE (slug);

ALTER TABLE ONLY public.registry_event
    ADD CONSTRAINT registry_event_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_failedtest
    ADD CONSTRAINT registry_failedtest_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_filedelivery
    ADD CONSTRAINT registry_filedelivery_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_fileexcuse
    ADD CONSTRAINT registry_fileexcuse_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_filefeed
    ADD CONSTRAINT registry_filefeed_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_filerun
    ADD CONSTRAINT registry_filerun_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_followedsource
    ADD CONSTRAINT registry_followedsource_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_formeridentity
    ADD CONSTRAINT registry_formeridentity_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_grouphour
    ADD CONSTRAINT registry_grouphour_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_handover
    ADD CONSTRAINT registry_handover_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_healthpoint
    ADD CONSTRAINT registry_healthpoint_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_houserule
    ADD CONSTRAINT registry_houserule_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_houserule
    ADD CONSTRAINT registry_houserule_slug_key UNIQUE (slug);

ALTER TABLE ONLY public.registry_importrun
    ADD CONSTRAINT registry_importrun_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_importrun
    ADD CONSTRAINT registry_importrun_upload_id_key UNIQUE (upload_id);

ALTER TABLE ONLY public.registry_inboxwatch
    ADD CONSTRAINT registry_inboxwatch_person_id_key UNIQUE (person_id);

ALTER TABLE ONLY public.registry_inboxwatch
    ADD CONSTRAINT registry_inboxwatch_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_indexedcontract
    ADD CONSTRAINT registry_indexedcontract_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_indexedevent
    ADD CONSTRAINT registry_indexedevent_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_indexedfinding
    ADD CONSTRAINT registry_indexedfinding_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_indexedparty
    ADD CONSTRAINT registry_indexedparty_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_indexedsystem
    ADD CONSTRAINT registry_indexedsystem_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_indexedtopic
    ADD CONSTRAINT registry_indexedtopic_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_instance
    ADD CONSTRAINT registry_instance_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_instancereport
    ADD CONSTRAINT registry_instancereport_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_integration
    ADD CONSTRAINT registry_integration_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_integration
    ADD CONSTRAINT registry_integration_slug_key UNIQUE (slug);

ALTER TABLE ONLY public.registry_judgement
    ADD CONSTRAINT registry_judgement_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_ledgerreading
    ADD CONSTRAINT registry_ledgerreading_pkey PRIMARY KEY (source_id);

ALTER TABLE ONLY public.registry_leftoutcalls
    ADD CONSTRAINT registry_leftoutcalls_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_lettermove
    ADD CONSTRAINT registry_lettermove_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_letternote
    ADD CONSTRAINT registry_letternote_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_lettersearch
    ADD CONSTRAINT registry_lettersearch_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_letterwords
    ADD CONSTRAINT registry_letterwords_pkey PRIMARY KEY (letter_id);

ALTER TABLE ONLY public.registry_listpreference
    ADD CONSTRAINT registry_listpreference_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_liveperiod
    ADD CONSTRAINT registry_liveperiod_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_loadedroutes
    ADD CONSTRAINT registry_loadedroutes_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_loadedrules
    ADD CONSTRAINT registry_loadedrules_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_measurement
    ADD CONSTRAINT registry_measurement_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_membership
    ADD CONSTRAINT registry_membership_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_messagehour
    ADD CONSTRAINT registry_messagehour_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_messageschema
    ADD CONSTRAINT registry_messageschema_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_namerule
    ADD CONSTRAINT registry_namerule_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_notice
    ADD CONSTRAINT registry_notice_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_nudge
    ADD CONSTRAINT registry_nudge_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_observation
    ADD CONSTRAINT registry_observation_key_key UNIQUE (key);

ALTER TABLE ONLY public.registry_observation
    ADD CONSTRAINT registry_observation_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_observedday
    ADD CONSTRAINT registry_observedday_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_observedpair
    ADD CONSTRAINT registry_observedpair_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_observedreading
    ADD CONSTRAINT registry_observedreading_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_observedtopic
    ADD CONSTRAINT registry_observedtopic_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_organisation
    ADD CONSTRAINT registry_organisation_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_outboxmessage
    ADD CONSTRAINT registry_outboxmessage_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_override
    ADD CONSTRAINT registry_override_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_passkey
    ADD CONSTRAINT registry_passkey_credential_id_key UNIQUE (credential_id);

ALTER TABLE ONLY public.registry_passkey
    ADD CONSTRAINT registry_passkey_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_payload
    ADD CONSTRAINT registry_payload_pkey PRIMARY KEY (letter_id);

ALTER TABLE ONLY public.registry_payloadedit
    ADD CONSTRAINT registry_payloadedit_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_pendingcomment
    ADD CONSTRAINT registry_pendingcomment_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_pendingpromotion
    ADD CONSTRAINT registry_pendingpromotion_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_person_groups
    ADD CONSTRAINT registry_person_groups_person_id_group_id_219b0697_uniq UNIQUE (person_id, group_id);

ALTER TABLE ONLY public.registry_person_groups
    ADD CONSTRAINT registry_person_groups_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_person
    ADD CONSTRAINT registry_person_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_person_user_permissions
    ADD CONSTRAINT registry_person_user_per_person_id_permission_id_5302bc02_uniq UNIQUE (person_id, permission_id);

ALTER TABLE ONLY public.registry_person_user_permissions
    ADD CONSTRAINT registry_person_user_permissions_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_person
    ADD CONSTRAINT registry_person_username_key UNIQUE (username);

ALTER TABLE ONLY public.registry_processtotal
    ADD CONSTRAINT registry_processtotal_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_promisesummary
    ADD CONSTRAINT registry_promisesummary_integration_id_key UNIQUE (integration_id);

ALTER TABLE ONLY public.registry_promisesummary
    ADD CONSTRAINT registry_promisesummary_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_provideranswer
    ADD CONSTRAINT registry_provideranswer_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_provideranswer
    ADD CONSTRAINT registry_provideranswer_subject_key UNIQUE (subject);

ALTER TABLE ONLY public.registry_recoverycode
    ADD CONSTRAINT registry_recoverycode_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_redriveattempt
    ADD CONSTRAINT registry_redriveattempt_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_redriveitem
    ADD CONSTRAINT registry_redriveitem_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_redrivejob
    ADD CONSTRAINT registry_redrivejob_idempotency_key_key UNIQUE (idempotency_key);

ALTER TABLE ONLY public.registry_redrivejob
    ADD CONSTRAINT registry_redrivejob_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_referenceentry
    ADD CONSTRAINT registry_referenceentry_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_release
    ADD CONSTRAINT registry_release_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_releasecounter
    ADD CONSTRAINT registry_releasecounter_pkey PRIMARY KEY (environment_id);

ALTER TABLE ONLY public.registry_releasedversion
    ADD CONSTRAINT registry_releasedversion_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_reorganisation
    ADD CONSTRAINT registry_reorganisation_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_review
    ADD CONSTRAINT registry_review_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_reviewcheck
    ADD CONSTRAINT registry_reviewcheck_pkey PRIMARY KEY (review_id);

ALTER TABLE ONLY public.registry_reviewedcalls
    ADD CONSTRAINT registry_reviewedcalls_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_revision
    ADD CONSTRAINT registry_revision_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_rollout
    ADD CONSTRAINT registry_rollout_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_rollout
    ADD CONSTRAINT registry_rollout_release_id_key UNIQUE (release_id);

ALTER TABLE ONLY public.registry_rulereading
    ADD CONSTRAINT registry_rulereading_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_savedview
    ADD CONSTRAINT registry_savedview_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_scenarioresult
    ADD CONSTRAINT registry_scenarioresult_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_scheduledrelease
    ADD CONSTRAINT registry_scheduledrelease_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_scheduledrelease
    ADD CONSTRAINT registry_scheduledrelease_release_id_key UNIQUE (release_id);

ALTER TABLE ONLY public.registry_searchentry
    ADD CONSTRAINT registry_searchentry_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_searchword
    ADD CONSTRAINT registry_searchword_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_sharedlimit
    ADD CONSTRAINT registry_sharedlimit_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_sheetchoices
    ADD CONSTRAINT registry_sheetchoices_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_shelveddescription
    ADD CONSTRAINT registry_shelveddescription_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_shelveddraft
    ADD CONSTRAINT registry_shelveddraft_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_shelveddraft
    ADD CONSTRAINT registry_shelveddraft_revision_id_key UNIQUE (revision_id);

ALTER TABLE ONLY public.registry_signin
    ADD CONSTRAINT registry_signin_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_signin
    ADD CONSTRAINT registry_signin_session_key_key UNIQUE (session_key);

ALTER TABLE ONLY public.registry_signoff
    ADD CONSTRAINT registry_signoff_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_sourcedestination
    ADD CONSTRAINT registry_sourcedestination_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_storedcondition
    ADD CONSTRAINT registry_storedcondition_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_survey
    ADD CONSTRAINT registry_survey_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_surveyfinding
    ADD CONSTRAINT registry_surveyfinding_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_syntheticcheck
    ADD CONSTRAINT registry_syntheticcheck_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_syntheticcheckhour
    ADD CONSTRAINT registry_syntheticcheckhour_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_syntheticcheckoutage
    ADD CONSTRAINT registry_syntheticcheckoutage_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_system
    ADD CONSTRAINT registry_system_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_system
    ADD CONSTRAINT registry_system_slug_key UNIQUE (slug);

ALTER TABLE ONLY public.registry_tag
    ADD CONSTRAINT registry_tag_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_tag
    ADD CONSTRAINT registry_tag_slug_key UNIQUE (slug);

ALTER TABLE ONLY public.registry_tagging
    ADD CONSTRAINT registry_tagging_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_team
    ADD CONSTRAINT registry_team_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_team
    ADD CONSTRAINT registry_team_slug_key UNIQUE (slug);

ALTER TABLE ONLY public.registry_telemetryserver
    ADD CONSTRAINT registry_telemetryserver_environment_id_key UNIQUE (environment_id);

ALTER TABLE ONLY public.registry_telemetryserver
    ADD CONSTRAINT registry_telemetryserver_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_thread
    ADD CONSTRAINT registry_thread_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_token
    ADD CONSTRAINT registry_token_digest_key UNIQUE (digest);

ALTER TABLE ONLY public.registry_token
    ADD CONSTRAINT registry_token_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_tokenchanges
    ADD CONSTRAINT registry_tokenchanges_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.registry_trafficday
    ADD CONSTRAINT registry_trafficday_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_trafficminute
    ADD CONSTRAINT registry_trafficminute_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_trafficsnapshot
    ADD CONSTRAINT registry_trafficsnapshot_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_traffictotal
    ADD CONSTRAINT registry_traffictotal_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_unservedday
    ADD CONSTRAINT registry_unservedday_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_unservedtotal
    ADD CONSTRAINT registry_unservedtotal_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_upload
    ADD CONSTRAINT registry_upload_pkey PRIMARY KEY (key);

ALTER TABLE ONLY public.registry_viewedsection
    ADD CONSTRAINT registry_viewedsection_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_visit
    ADD CONSTRAINT registry_visit_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_webhook
    ADD CONSTRAINT registry_webhook_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_withholding
    ADD CONSTRAINT registry_withholding_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_release
    ADD CONSTRAINT release_number_once UNIQUE (environment_id, number);

ALTER TABLE ONLY public.registry_releasedversion
    ADD CONSTRAINT released_version_once UNIQUE (revision_id, environment_id);

ALTER TABLE ONLY public.registry_instancereport
    ADD CONSTRAINT report_once_per_integration UNIQUE (instance_id, integration_id);

ALTER TABLE ONLY public.registry_review
    ADD CONSTRAINT review_round_once UNIQUE (revision_id, round);

ALTER TABLE ONLY public.registry_reviewedcalls
    ADD CONSTRAINT reviewed_calls_once UNIQUE (review_id, system_slug);

ALTER TABLE ONLY public.registry_revision
    ADD CONSTRAINT revision_belongs_to_integration UNIQUE (id, integration_id);

ALTER TABLE ONLY public.registry_revision
    ADD CONSTRAINT revision_number_once UNIQUE (integration_id, number);

ALTER TABLE ONLY public.registry_revision
    ADD CONSTRAINT revision_version_once UNIQUE (integration_id, major, minor);

ALTER TABLE ONLY public.registry_savedview
    ADD CONSTRAINT saved_view_name_once UNIQUE (owner_id, page, name);

ALTER TABLE ONLY public.registry_scenarioresult
    ADD CONSTRAINT scenario_result_once_per_text UNIQUE (revision_id, content_hash, scenario);

ALTER TABLE ONLY public.registry_messageschema
    ADD CONSTRAINT schema_once_per_broker UNIQUE (broker_id, schema_id);

ALTER TABLE ONLY public.registry_searchentry
    ADD CONSTRAINT search_entry_once UNIQUE (integration_id, pointer);

ALTER TABLE ONLY public.registry_lettersearch
    ADD CONSTRAINT search_once_per_text UNIQUE (source_id, digest);

ALTER TABLE ONLY public.registry_sharedlimit
    ADD CONSTRAINT shared_limit_once_per_contract UNIQUE (system_id, environment_id, integration_id, contract);

ALTER TABLE ONLY public.registry_sheetchoices
    ADD CONSTRAINT sheet_choices_once UNIQUE (person_id, headings_hash);

ALTER TABLE ONLY public.socialaccount_socialaccount
    ADD CONSTRAINT socialaccount_socialaccount_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.socialaccount_socialaccount
    ADD CONSTRAINT socialaccount_socialaccount_provider_uid_fc810c6e_uniq UNIQUE (provider, uid);

ALTER TABLE ONLY public.socialaccount_socialapp
    ADD CONSTRAINT socialaccount_socialapp_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.socialaccount_socialtoken
    ADD CONSTRAINT socialaccount_socialtoken_app_id_account_id_fca4e0ac_uniq UNIQUE (app_id, account_id);

ALTER TABLE ONLY public.socialaccount_socialtoken
    ADD CONSTRAINT socialaccount_socialtoken_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.registry_deadlettersource
    ADD CONSTRAINT source_once_per_place UNIQUE (broker_id, place);

ALTER TABLE ONLY public.registry_syntheticcheckhour
    ADD CONSTRAINT synthetic_check_hour_once UNIQUE (synthetic_check_id, hour);

ALTER TABLE ONLY public.registry_syntheticcheck
    ADD CONSTRAINT synthetic_check_once UNIQUE (integration_id, environment_id, contract);

ALTER TABLE ONLY public.registry_tagging
    ADD CONSTRAINT tag_once_per_integration UNIQUE (integration_id, tag_id);

ALTER TABLE ONLY public.registry_processtotal
    ADD CONSTRAINT total_once_per_process UNIQUE (instance_id, started_at, integration_id);

ALTER TABLE ONLY public.registry_trafficday
    ADD CONSTRAINT traffic_once_per_day UNIQUE (integration_id, environment_id, contract, day);

ALTER TABLE ONLY public.registry_trafficminute
    ADD CONSTRAINT traffic_once_per_minute UNIQUE (integration_id, environment_id, contract, minute);

ALTER TABLE ONLY public.registry_trafficsnapshot
    ADD CONSTRAINT traffic_snapshot_once UNIQUE (total_id, at);

ALTER TABLE ONLY public.registry_traffictotal
    ADD CONSTRAINT traffic_total_once_per_contract UNIQUE (integration_id, environment_id, contract);

ALTER TABLE ONLY public.registry_unservedday
    ADD CONSTRAINT unserved_once_per_day UNIQUE (system_id, integration_name, environment_id, contract, day);

ALTER TABLE ONLY public.registry_unservedtotal
    ADD CONSTRAINT unserved_once_per_process UNIQUE (instance_id, started_at);

ALTER TABLE ONLY public.registry_viewedsection
    ADD CONSTRAINT viewed_section_once UNIQUE (person_id, revision_id, section);

ALTER TABLE ONLY public.registry_visit
    ADD CONSTRAINT visit_once UNIQUE (person_id, revision_id);

CREATE INDEX account_emailaddress_email_03be32b2 ON public.account_emailaddress USING btree (email);

CREATE INDEX account_emailaddress_email_03be32b2_like ON public.account_emailaddress USING btree (email varchar_pattern_ops);

CREATE INDEX account_emailaddress_user_id_2c513194 ON public.account_emailaddress USING btree (user_id);

CREATE INDEX account_emailconfirmation_email_address_id_5b7f8c58 ON public.account_emailconfirmation USING btree (email_address_id);

CREATE INDEX account_emailconfirmation_key_f43612bd_like ON public.account_emailconfirmation USING btree (key varchar_pattern_ops);

CREATE INDEX alert_by_time ON public.registry_alert USING btree (seen_at);

CREATE INDEX alert_newest ON public.registry_alert USING btree (started_at DESC, id DESC);

CREATE INDEX alert_of_integration ON public.registry_alert USING btree (integration_id, started_at DESC);

CREATE INDEX alert_unresolved ON public.registry_alert USING btree (started_at, id) WHERE (ended_at IS NULL);

CREATE UNIQUE INDEX approval_rule_weight_once ON public.registry_approvalrule USING btree (weight) WHERE is_active;

CREATE INDEX attempt_by_body ON public.registry_redriveattempt USING btree (body_hash);

CREATE INDEX attempt_by_message ON public.registry_redriveattempt USING btree (sent_with) WHERE (sent_with IS NOT NULL);

CREATE UNIQUE INDEX attempt_one_outstanding_per_letter ON public.registry_redriveattempt USING btree (letter_id) WHERE ((state)::text = 'claimed'::text);

CREATE INDEX attempt_outstanding ON public.registry_redriveattempt USING btree (lease_until) WHERE ((state)::text = 'claimed'::text);

CREATE INDEX change_set_run_unfinished ON public.registry_changesetrun USING btree (id) WHERE (finished_at IS NULL);

CREATE INDEX change_set_step_waiting ON public.registry_changesetstep USING btree (run_id, id) WHERE (done_at IS NULL);

CREATE INDEX condition_by_level ON public.registry_storedcondition USING btree (environment_id, level, kind, id);

CREATE INDEX condition_is_problem ON public.registry_storedcondition USING btree (environment_id, level) WHERE ((NOT is_installation_wide) AND (level < 3));

CREATE INDEX condition_is_shared ON public.registry_storedcondition USING btree (environment_id, level) WHERE is_installation_wide;

CREATE INDEX delegation_by_delegate ON public.registry_delegation USING btree (delegate_id, ends_at);

CREATE INDEX delivery_by_webhook ON public.registry_delivery USING btree (webhook_id, id DESC);

CREATE INDEX delivery_given_up ON public.registry_delivery USING btree (next_attempt_at) WHERE ((state)::text = 'given_up'::text);

CREATE INDEX delivery_waiting ON public.registry_delivery USING btree (next_attempt_at) WHERE ((state)::text = 'waiting'::text);

CREATE INDEX depth_by_minute ON public.registry_depthreading USING btree (minute);

CREATE INDEX django_admin_log_content_type_id_c4bce8eb ON public.django_admin_log USING btree (content_type_id);

CREATE INDEX django_admin_log_user_id_c564eba6 ON public.django_admin_log USING btree (user_id);

CREATE INDEX django_session_expire_date_a5c62663 ON public.django_session USING btree (expire_date);

CREATE INDEX django_session_session_key_c0390e0f_like ON public.django_session USING btree (session_key varchar_pattern_ops);

CREATE UNIQUE INDEX draft_edit_key_once ON public.registry_draftedit USING btree (revision_id, key) WHERE (NOT ((key)::text = ''::text));

CREATE INDEX event_by_actor ON public.registry_event USING btree (actor_id, id);

CREATE INDEX event_by_kind ON public.registry_event USING btree (kind, id);

CREATE INDEX event_by_moment ON public.registry_event USING btree (at);

CREATE INDEX event_by_request ON public.registry_event USING btree (request_id) WHERE (NOT ((request_id)::text = ''::text));

CREATE INDEX event_by_subject ON public.registry_event USING btree (subject, id);

CREATE INDEX file_delivery_by_name ON public.registry_filedelivery USING btree (feed_id, regexp_replace((name)::text, '.*[/\\]'::text, ''::text), arrived_at);

CREATE INDEX file_delivery_by_time ON public.registry_filedelivery USING btree (feed_id, arrived_at);

CREATE INDEX file_run_by_arrival ON public.registry_filerun USING btree (feed_id, arrived_at);

CREATE INDEX file_run_by_closing ON public.registry_filerun USING btree (feed_id, closes_at);

CREATE INDEX followed_source_by_due_time ON public.registry_followedsource USING btree (due_at);

CREATE UNIQUE INDEX followed_source_one_per_contract ON public.registry_followedsource USING btree (integration_id, contract) WHERE (NOT ((contract)::text = ''::text));

CREATE INDEX group_by_open ON public.registry_deadlettergroup USING btree (source_id, open_letters DESC, id DESC);

CREATE INDEX group_hour_by_hour ON public.registry_grouphour USING btree (hour);

CREATE INDEX group_of_source ON public.registry_deadlettergroup USING btree (source_id, last_at DESC, id DESC);

CREATE INDEX health_point_by_age ON public.registry_healthpoint USING btree (step_seconds, starts_at);

CREATE INDEX indexed_call_by_consumer ON public.registry_indexedcontract USING btree (consumer_slug) INCLUDE (provider_slug) WHERE (is_compared AND ((protocol)::text = ANY (ARRAY[('rest'::character varying)::text, ('grpc'::character varying)::text, ('graphql'::character varying)::text, ('soap'::character varying)::text])));

CREATE INDEX indexed_call_by_provider ON public.registry_indexedcontract USING btree (provider_slug) INCLUDE (consumer_slug) WHERE (is_compared AND ((protocol)::text = ANY (ARRAY[('rest'::character varying)::text, ('grpc'::character varying)::text, ('graphql'::character varying)::text, ('soap'::character varying)::text])));

CREATE INDEX indexed_contract_by_consumer ON public.registry_indexedcontract USING btree (consumer_slug);

CREATE INDEX indexed_contract_by_data ON public.registry_indexedcontract USING btree (classification, revision_id);

CREATE INDEX indexed_contract_by_provider ON public.registry_indexedcontract USING btree (provider_slug);

CREATE INDEX indexed_contract_by_through ON public.registry_indexedcontract USING btree (through_slug);

CREATE INDEX indexed_event_by_consumer ON public.registry_indexedevent USING gin (consumer_slugs);

CREATE INDEX indexed_event_by_data ON public.registry_indexedevent USING btree (classification, revision_id);

CREATE INDEX indexed_event_by_publisher ON public.registry_indexedevent USING btree (publisher_slug);

CREATE INDEX indexed_event_by_type ON public.registry_indexedevent USING btree (type);

CREATE INDEX indexed_event_by_words ON public.registry_indexedevent USING gin (upper((type)::text) public.gin_trgm_ops);

CREATE INDEX indexed_finding_by_code ON public.registry_indexedfinding USING btree (code, revision_id);

CREATE INDEX indexed_party_by_system ON public.registry_indexedparty USING btree (system_slug, revision_id);

CREATE INDEX indexed_party_by_team ON public.registry_indexedparty USING btree (team_slug, revision_id);

CREATE INDEX indexed_system_by_needed ON public.registry_indexedsystem USING btree (needed, revision_id);

CREATE INDEX indexed_system_by_spelling ON public.registry_indexedsystem USING gin (spellings) WHERE (NOT (spellings = '{}'::text[]));

CREATE INDEX indexed_system_by_system ON public.registry_indexedsystem USING btree (system, revision_id);

CREATE INDEX indexed_system_unmatched ON public.registry_indexedsystem USING btree (revision_id) WHERE (NOT (spellings = '{}'::text[]));

CREATE INDEX indexed_topic_by_dead_letter ON public.registry_indexedtopic USING btree (dead_letter);

CREATE INDEX indexed_topic_by_name ON public.registry_indexedtopic USING btree (name, broker);

CREATE INDEX indexed_topic_by_producer ON public.registry_indexedtopic USING btree (producer);

CREATE INDEX indexed_topic_by_words ON public.registry_indexedtopic USING gin (upper((name)::text) public.gin_trgm_ops);

CREATE INDEX instance_by_sight ON public.registry_instance USING btree (seen_at);

CREATE INDEX integration_by_beginning ON public.registry_integration USING btree (created_at, id);

CREATE INDEX integration_by_change ON public.registry_integration USING btree (updated_at, id);

CREATE INDEX integration_by_check ON public.registry_integration USING btree (checked_at, id);

CREATE INDEX integration_by_criticality ON public.registry_integration USING btree (criticality_rank, id);

CREATE INDEX integration_by_custom_field ON public.registry_integration USING gin (custom_fields jsonb_path_ops);

CREATE INDEX integration_by_end_reminder ON public.registry_integration USING btree (next_end_reminder_on) WHERE (next_end_reminder_on IS NOT NULL);

CREATE INDEX integration_by_findings ON public.registry_integration USING btree (findings_rank, id);

CREATE INDEX integration_by_main_rank ON public.registry_integration USING btree (main_criticality_rank, id);

CREATE INDEX integration_by_name ON public.registry_integration USING btree (name, id);

CREATE INDEX integration_by_review_date ON public.registry_integration USING btree (review_due_on) WHERE (review_due_on IS NOT NULL);

CREATE INDEX integration_by_words ON public.registry_integration USING gin (search_text public.gin_trgm_ops);

CREATE INDEX integration_differs_from_live ON public.registry_integration USING btree (id) WHERE has_other_live_values;

CREATE INDEX integration_marked_running ON public.registry_integration USING btree (id) WHERE is_marked_running;

CREATE INDEX integration_most_critical ON public.registry_integration USING btree (criticality_rank DESC, id);

CREATE INDEX integration_of_criticality ON public.registry_integration USING btree (criticality, name, id);

CREATE INDEX integration_of_owner ON public.registry_integration USING btree (owner_id, name, id);

CREATE INDEX integration_of_state ON public.registry_integration USING btree (state, name, id);

CREATE INDEX integration_of_type ON public.registry_integration USING btree (type, name, id);

CREATE INDEX integration_to_retire ON public.registry_integration USING btree (retirement_requested_at) WHERE (retirement_requested_at IS NOT NULL);

CREATE INDEX integration_with_errors ON public.registry_integration USING btree (name, id) WHERE (errors > 0);

CREATE INDEX integration_with_warnings ON public.registry_integration USING btree (name, id) WHERE (warnings > 0);

CREATE INDEX item_by_settling ON public.registry_redriveitem USING btree (job_id, settled_at DESC, id DESC) WHERE ((NOT is_unfit) AND ((state)::text = ANY (ARRAY[('sent'::character varying)::text, ('refused'::character varying)::text])));

CREATE INDEX item_by_state ON public.registry_redriveitem USING btree (job_id, state, "position");

CREATE INDEX item_edited ON public.registry_redriveitem USING btree (job_id, "position") WHERE (edit_id IS NOT NULL);

CREATE UNIQUE INDEX item_one_redrive_at_a_time ON public.registry_redriveitem USING btree (letter_id) WHERE ((state)::text = ANY (ARRAY[('waiting'::character varying)::text, ('sending'::character varying)::text, ('uncertain'::character varying)::text]));

CREATE INDEX item_that_failed ON public.registry_redriveitem USING btree (job_id, settled_at DESC) WHERE ((NOT is_unfit) AND (came_back OR ((state)::text = 'refused'::text)));

CREATE INDEX letter_awaited ON public.registry_deadletter USING btree (moved_at) WHERE ((state)::text = ANY (ARRAY[('published'::character varying)::text, ('uncertain'::character varying)::text]));

CREATE INDEX letter_by_key ON public.registry_deadletter USING btree (source_id, ordering_key, died_at, id);

CREATE INDEX letter_by_mark ON public.registry_deadletter USING btree (mark) WHERE (NOT ((mark)::text = ''::text));

CREATE INDEX letter_by_parent ON public.registry_deadletter USING btree (parent_id) WHERE (parent_id IS NOT NULL);

CREATE INDEX letter_by_root ON public.registry_deadletter USING btree (root_id) WHERE (root_id IS NOT NULL);

CREATE INDEX letter_by_state ON public.registry_deadletter USING btree (source_id, state, died_at DESC, id DESC);

CREATE INDEX letter_by_stream_position ON public.registry_deadletter USING btree (source_id, stream_position) WHERE (NOT ((stream_position)::text = ''::text));

CREATE INDEX letter_by_wire_id ON public.registry_deadletter USING btree (wire_id);

CREATE INDEX letter_by_words ON public.registry_letterwords USING gin (source_id, upper(words) public.gin_trgm_ops);

CREATE INDEX letter_discarded_by ON public.registry_deadletter USING btree (source_id, moved_by_id, moved_at) WHERE ((state)::text = 'discarded'::text);

CREATE INDEX letter_duplicate ON public.registry_deadletter USING btree (source_id, state) WHERE (twin_id IS NOT NULL);

CREATE INDEX letter_found_by ON public.registry_deadletter USING gin (source_id, error_class, event_type, facts jsonb_path_ops);

CREATE INDEX letter_of_assignee ON public.registry_deadletter USING btree (assignee_id, source_id, died_at DESC, id DESC) WHERE (assignee_id IS NOT NULL);

CREATE INDEX letter_of_group ON public.registry_deadletter USING btree (group_id, state, died_at DESC, id DESC);

CREATE INDEX letter_of_source ON public.registry_deadletter USING btree (source_id, died_at DESC, id DESC);

CREATE INDEX letter_on_its_way ON public.registry_deadletter USING btree (moved_at) WHERE ((state)::text = ANY (ARRAY[('publishing'::character varying)::text, ('published'::character varying)::text]));

CREATE UNIQUE INDEX letter_once_per_identity ON public.registry_deadletter USING btree (source_id, identity) WHERE (NOT ((id_kind)::text = 'weak'::text));

CREATE UNIQUE INDEX letter_one_in_flight_per_key ON public.registry_deadletter USING btree (source_id, ordering_key) WHERE ((NOT is_sent_with_another) AND ((state)::text = 'publishing'::text) AND (NOT ((ordering_key)::text = ''::text)));

CREATE INDEX letter_stale ON public.registry_deadletter USING btree (source_id, id) WHERE is_stale;

CREATE INDEX letter_unchecked ON public.registry_deadletter USING btree (source_id, id) WHERE may_show_credentials;

CREATE INDEX letter_unread ON public.registry_deadletter USING btree (source_id) WHERE has_unread_fields;

CREATE INDEX letter_unsettled ON public.registry_deadletter USING btree (source_id) WHERE (unsettled_count IS NOT NULL);

CREATE UNIQUE INDEX live_period_open_once ON public.registry_liveperiod USING btree (revision_id, environment_id) WHERE (ended_at IS NULL);

CREATE INDEX notice_by_person ON public.registry_notice USING btree (person_id, id DESC);

CREATE INDEX notice_unread ON public.registry_notice USING btree (person_id) WHERE (read_at IS NULL);

CREATE INDEX observation_by_traffic ON public.registry_observation USING btree (state, calls_per_minute, id) WHERE (ended_at IS NULL);

CREATE INDEX observed_day_by_age ON public.registry_observedday USING btree (day);

CREATE INDEX observed_reading_of_concern ON public.registry_observedreading USING btree (concern) WHERE (NOT ((concern)::text = ''::text));

CREATE INDEX outbox_waiting ON public.registry_outboxmessage USING btree (next_attempt_at) WHERE (delivered_at IS NULL);

CREATE INDEX override_of_integration ON public.registry_override USING btree (integration_id, begun_at DESC);

CREATE UNIQUE INDEX override_one_at_a_time ON public.registry_override USING btree (integration_id, environment_id) WHERE (ended_at IS NULL);

CREATE INDEX override_running ON public.registry_override USING btree (expires_at) WHERE (ended_at IS NULL);

CREATE INDEX override_to_review ON public.registry_override USING btree (ended_at) WHERE ((ended_at IS NOT NULL) AND (reviewed_at IS NULL));

CREATE INDEX payload_by_age ON public.registry_payload USING btree (source_id, kept_since);

CREATE INDEX pending_comment_of_person ON public.registry_pendingcomment USING btree (person_id, revision_id);

CREATE INDEX promise_summary_by_rank ON public.registry_promisesummary USING btree (rank, id);

CREATE INDEX promise_summary_unconnected ON public.registry_promisesummary USING btree (checked_at DESC) WHERE (NOT (missing_connections = '{}'::jsonb));

CREATE INDEX provider_answer_by_time ON public.registry_provideranswer USING btree (at);

CREATE INDEX redrive_moving ON public.registry_redrivejob USING btree (next_send_at) WHERE ((state)::text = ANY (ARRAY[('selecting'::character varying)::text, ('canary'::character varying)::text, ('running'::character varying)::text]));

CREATE INDEX redrive_of_source ON public.registry_redrivejob USING btree (source_id, requested_at DESC, id DESC);

CREATE INDEX redrive_report_due ON public.registry_redrivejob USING btree (requested_by_id) WHERE is_report_due;

CREATE INDEX reference_entry_in_order ON public.registry_referenceentry USING btree (description_id, id);

CREATE INDEX registry_alert_environment_id_21028ce4 ON public.registry_alert USING btree (environment_id);

CREATE INDEX registry_alert_integration_id_dfd48d5b ON public.registry_alert USING btree (integration_id);

CREATE INDEX registry_alertingtoken_purpose_cc5355fb_like ON public.registry_alertingtoken USING btree (purpose varchar_pattern_ops);

CREATE INDEX registry_alertingtoken_token_id_6aaab09e ON public.registry_alertingtoken USING btree (token_id);

CREATE INDEX registry_alerttest_integration_id_4f2a8f23 ON public.registry_alerttest USING btree (integration_id);

CREATE INDEX registry_alerttest_sent_at_bb2ca13b ON public.registry_alerttest USING btree (sent_at);

CREATE INDEX registry_alerttest_sent_by_id_7d99778f ON public.registry_alerttest USING btree (sent_by_id);

CREATE INDEX registry_approvalrule_name_ec777589_like ON public.registry_approvalrule USING btree (name varchar_pattern_ops);

CREATE INDEX registry_attachedfile_sha256_1a8eb211_like ON public.registry_attachedfile USING btree (sha256 varchar_pattern_ops);

CREATE INDEX registry_broker_environment_id_e8fd2a8c ON public.registry_broker USING btree (environment_id);

CREATE INDEX registry_chainhead_chain_e855dd78_like ON public.registry_chainhead USING btree (chain varchar_pattern_ops);

CREATE INDEX registry_changeset_author_id_d295269a ON public.registry_changeset USING btree (author_id);

CREATE INDEX registry_changeset_created_by_id_4b4f491f ON public.registry_changeset USING btree (created_by_id);

CREATE INDEX registry_changesetentry_change_set_id_fce6bbcc ON public.registry_changesetentry USING btree (change_set_id);

CREATE INDEX registry_changesetentry_integration_id_ea08c37c ON public.registry_changesetentry USING btree (integration_id);

CREATE INDEX registry_changesetrun_by_id_86f8a733 ON public.registry_changesetrun USING btree (by_id);

CREATE INDEX registry_changesetrun_change_set_id_e9c6bdbf ON public.registry_changesetrun USING btree (change_set_id);

CREATE INDEX registry_changesetstep_entry_id_5a29b9cd ON public.registry_changesetstep USING btree (entry_id);

CREATE INDEX registry_changesetstep_run_id_adc5e646 ON public.registry_changesetstep USING btree (run_id);

CREATE INDEX registry_comment_by_id_6d594078 ON public.registry_comment USING btree (by_id);

CREATE INDEX registry_comment_decided_by_id_584994bb ON public.registry_comment USING btree (decided_by_id);

CREATE INDEX registry_comment_thread_id_8f010571 ON public.registry_comment USING btree (thread_id);

CREATE INDEX registry_commentversion_comment_id_d442b6a1 ON public.registry_commentversion USING btree (comment_id);

CREATE INDEX registry_contribution_person_id_9d076637 ON public.registry_contribution USING btree (person_id);

CREATE INDEX registry_contribution_revision_id_2e4a7554 ON public.registry_contribution USING btree (revision_id);

CREATE INDEX registry_customfield_slug_3ae618a5_like ON public.registry_customfield USING btree (slug varchar_pattern_ops);

CREATE INDEX registry_deadletter_assignee_id_d1f55d1c ON public.registry_deadletter USING btree (assignee_id);

CREATE INDEX registry_deadletter_group_id_26b3a36a ON public.registry_deadletter USING btree (group_id);

CREATE INDEX registry_deadletter_moved_by_id_b83b5ff0 ON public.registry_deadletter USING btree (moved_by_id);

CREATE INDEX registry_deadletter_parent_id_45ab9812 ON public.registry_deadletter USING btree (parent_id);

CREATE INDEX registry_deadletter_root_id_a1ee3b50 ON public.registry_deadletter USING btree (root_id);

CREATE INDEX registry_deadletter_source_id_08e7d3ec ON public.registry_deadletter USING btree (source_id);

CREATE INDEX registry_deadlettergroup_merged_into_id_dd007b11 ON public.registry_deadlettergroup USING btree (merged_into_id);

CREATE INDEX registry_deadlettergroup_source_id_7029d123 ON public.registry_deadlettergroup USING btree (source_id);

CREATE INDEX registry_deadlettersource_broker_id_5019efe1 ON public.registry_deadlettersource USING btree (broker_id);

CREATE INDEX registry_deadlettersource_consented_by_id_cc9805d0 ON public.registry_deadlettersource USING btree (consented_by_id);

CREATE INDEX registry_deadlettersource_integration_id_f4a51772 ON public.registry_deadlettersource USING btree (integration_id);

CREATE INDEX registry_deadlettersource_team_id_cd83e932 ON public.registry_deadlettersource USING btree (team_id);

CREATE INDEX registry_delegation_delegate_id_dd776b7d ON public.registry_delegation USING btree (delegate_id);

CREATE INDEX registry_delegation_holder_id_a3d1e166 ON public.registry_delegation USING btree (holder_id);

CREATE INDEX registry_delegation_revoked_by_id_e5f955d3 ON public.registry_delegation USING btree (revoked_by_id);

CREATE INDEX registry_delivery_webhook_id_ffdf4dc5 ON public.registry_delivery USING btree (webhook_id);

CREATE INDEX registry_deliveryattempt_delivery_id_7f0bfc1c ON public.registry_deliveryattempt USING btree (delivery_id);

CREATE INDEX registry_depthreading_source_id_b18bb494 ON public.registry_depthreading USING btree (source_id);

CREATE INDEX registry_description_integration_id_cee3eb31 ON public.registry_description USING btree (integration_id);

CREATE INDEX registry_description_saved_by_id_b65751db ON public.registry_description USING btree (saved_by_id);

CREATE INDEX registry_disruptionwatch_kind_a6fbe75a_like ON public.registry_disruptionwatch USING btree (kind varchar_pattern_ops);

CREATE INDEX registry_draftedit_by_id_2098c00d ON public.registry_draftedit USING btree (by_id);

CREATE INDEX registry_environment_promoted_from_id_9a234fd8 ON public.registry_environment USING btree (promoted_from_id);

CREATE INDEX registry_environment_slug_37c36beb_like ON public.registry_environment USING btree (slug varchar_pattern_ops);

CREATE INDEX registry_event_actor_id_5ace53c9 ON public.registry_event USING btree (actor_id);

CREATE INDEX registry_failedtest_passed_in_id_a558f17e ON public.registry_failedtest USING btree (passed_in_id);

CREATE INDEX registry_failedtest_person_id_2fd6e885 ON public.registry_failedtest USING btree (person_id);

CREATE INDEX registry_failedtest_revision_id_f2812748 ON public.registry_failedtest USING btree (revision_id);

CREATE INDEX registry_failedtest_system_id_985851fb ON public.registry_failedtest USING btree (system_id);

CREATE INDEX registry_filefeed_environment_id_a687e101 ON public.registry_filefeed USING btree (environment_id);

CREATE INDEX registry_followedsource_followed_by_id_14da7d14 ON public.registry_followedsource USING btree (followed_by_id);

CREATE INDEX registry_formeridentity_person_id_15b8c1bd ON public.registry_formeridentity USING btree (person_id);

CREATE INDEX registry_grouphour_group_id_e75126f8 ON public.registry_grouphour USING btree (group_id);

CREATE INDEX registry_handover_named_team_slug_4bc91de9 ON public.registry_handover USING btree (named_team_slug);

CREATE INDEX registry_handover_named_team_slug_4bc91de9_like ON public.registry_handover USING btree (named_team_slug varchar_pattern_ops);

CREATE INDEX registry_houserule_slug_fce29057_like ON public.registry_houserule USING btree (slug varchar_pattern_ops);

CREATE INDEX registry_indexedcontract_revision_id_fe1b1b53 ON public.registry_indexedcontract USING btree (revision_id);

CREATE INDEX registry_indexedevent_revision_id_92c5dc91 ON public.registry_indexedevent USING btree (revision_id);

CREATE INDEX registry_indexedfinding_revision_id_ba865d20 ON public.registry_indexedfinding USING btree (revision_id);

CREATE INDEX registry_indexedparty_revision_id_1010936f ON public.registry_indexedparty USING btree (revision_id);

CREATE INDEX registry_indexedparty_system_id_8bf79ab0 ON public.registry_indexedparty USING btree (system_id);

CREATE INDEX registry_indexedsystem_revision_id_9a7577c3 ON public.registry_indexedsystem USING btree (revision_id);

CREATE INDEX registry_indexedtopic_revision_id_a5aa951e ON public.registry_indexedtopic USING btree (revision_id);

CREATE INDEX registry_instance_environment_id_3c1d93d7 ON public.registry_instance USING btree (environment_id);

CREATE INDEX registry_instance_system_id_c0b6ae59 ON public.registry_instance USING btree (system_id);

CREATE INDEX registry_instancereport_environment_id_8f1b89ee ON public.registry_instancereport USING btree (environment_id);

CREATE INDEX registry_instancereport_instance_id_9b968eb6 ON public.registry_instancereport USING btree (instance_id);

CREATE INDEX registry_instancereport_integration_id_ea8c7347 ON public.registry_instancereport USING btree (integration_id);

CREATE INDEX registry_integration_created_by_id_8555b97c ON public.registry_integration USING btree (created_by_id);

CREATE INDEX registry_integration_current_id_68f2bfe4 ON public.registry_integration USING btree (current_id);

CREATE INDEX registry_integration_in_force_id_333b274f ON public.registry_integration USING btree (in_force_id);

CREATE INDEX registry_integration_slug_4f41a262_like ON public.registry_integration USING btree (slug varchar_pattern_ops);

CREATE INDEX registry_judgement_judged_at_cacd6711 ON public.registry_judgement USING btree (judged_at);

CREATE INDEX registry_lettermove_by_id_7d99da07 ON public.registry_lettermove USING btree (by_id);

CREATE INDEX registry_lettermove_letter_id_daebc108 ON public.registry_lettermove USING btree (letter_id);

CREATE INDEX registry_letternote_by_id_1cb64536 ON public.registry_letternote USING btree (by_id);

CREATE INDEX registry_letternote_letter_id_7750bfc7 ON public.registry_letternote USING btree (letter_id);

CREATE INDEX registry_listpreference_default_view_id_d8f940b2 ON public.registry_listpreference USING btree (default_view_id);

CREATE INDEX registry_listpreference_person_id_20ed0feb ON public.registry_listpreference USING btree (person_id);

CREATE INDEX registry_liveperiod_environment_id_24b96339 ON public.registry_liveperiod USING btree (environment_id);

CREATE INDEX registry_liveperiod_integration_id_070dfae3 ON public.registry_liveperiod USING btree (integration_id);

CREATE INDEX registry_liveperiod_revision_id_f4098d0b ON public.registry_liveperiod USING btree (revision_id);

CREATE INDEX registry_liveperiod_started_at_a7b25991 ON public.registry_liveperiod USING btree (started_at);

CREATE INDEX registry_loadedroutes_alertmanager_id_61d8f631 ON public.registry_loadedroutes USING btree (alertmanager_id);

CREATE INDEX registry_loadedrules_reading_id_884183cd ON public.registry_loadedrules USING btree (reading_id);

CREATE INDEX registry_measurement_integration_id_bb1f1f03 ON public.registry_measurement USING btree (integration_id);

CREATE INDEX registry_membership_person_id_7bab2f0d ON public.registry_membership USING btree (person_id);

CREATE INDEX registry_membership_team_id_54791863 ON public.registry_membership USING btree (team_id);

CREATE INDEX registry_messagehour_environment_id_2ef04231 ON public.registry_messagehour USING btree (environment_id);

CREATE INDEX registry_messagehour_hour_101028f1 ON public.registry_messagehour USING btree (hour);

CREATE INDEX registry_namerule_system_id_d0c97f97 ON public.registry_namerule USING btree (system_id);

CREATE INDEX registry_notice_person_id_54dd1ab1 ON public.registry_notice USING btree (person_id);

CREATE INDEX registry_nudge_review_id_d12f0654 ON public.registry_nudge USING btree (review_id);

CREATE INDEX registry_observation_integration_id_f9a8c0b2 ON public.registry_observation USING btree (integration_id);

CREATE INDEX registry_observation_key_fe3f5289_like ON public.registry_observation USING btree (key varchar_pattern_ops);

CREATE INDEX registry_override_begun_by_id_b92df549 ON public.registry_override USING btree (begun_by_id);

CREATE INDEX registry_override_ended_by_id_c95a19aa ON public.registry_override USING btree (ended_by_id);

CREATE INDEX registry_override_environment_id_84c04ae5 ON public.registry_override USING btree (environment_id);

CREATE INDEX registry_override_integration_id_ee80d628 ON public.registry_override USING btree (integration_id);

CREATE INDEX registry_override_original_id_39b3c2aa ON public.registry_override USING btree (original_id);

CREATE INDEX registry_override_reviewed_by_id_295b5522 ON public.registry_override USING btree (reviewed_by_id);

CREATE INDEX registry_passkey_person_id_256a8f42 ON public.registry_passkey USING btree (person_id);

CREATE INDEX registry_payloadedit_by_id_02255ead ON public.registry_payloadedit USING btree (by_id);

CREATE INDEX registry_payloadedit_letter_id_d244a424 ON public.registry_payloadedit USING btree (letter_id);

CREATE INDEX registry_pendingcomment_person_id_e61b27bd ON public.registry_pendingcomment USING btree (person_id);

CREATE INDEX registry_pendingcomment_revision_id_de91eefd ON public.registry_pendingcomment USING btree (revision_id);

CREATE INDEX registry_pendingcomment_thread_id_2f3ece9f ON public.registry_pendingcomment USING btree (thread_id);

CREATE INDEX registry_pendingpromotion_environment_id_da2b0c97 ON public.registry_pendingpromotion USING btree (environment_id);

CREATE INDEX registry_pendingpromotion_integration_id_3ace3cf8 ON public.registry_pendingpromotion USING btree (integration_id);

CREATE INDEX registry_pendingpromotion_revision_id_9e07dea3 ON public.registry_pendingpromotion USING btree (revision_id);

CREATE INDEX registry_person_groups_group_id_40342505 ON public.registry_person_groups USING btree (group_id);

CREATE INDEX registry_person_groups_person_id_5c2262bb ON public.registry_person_groups USING btree (person_id);

CREATE INDEX registry_person_machine_owner_id_6cc52b0f ON public.registry_person USING btree (machine_owner_id);

CREATE INDEX registry_person_user_permissions_permission_id_5f07be69 ON public.registry_person_user_permissions USING btree (permission_id);

CREATE INDEX registry_person_user_permissions_person_id_d4b5ac74 ON public.registry_person_user_permissions USING btree (person_id);

CREATE INDEX registry_person_username_664a8a3a_like ON public.registry_person USING btree (username varchar_pattern_ops);

CREATE INDEX registry_processtotal_integration_id_12866c98 ON public.registry_processtotal USING btree (integration_id);

CREATE INDEX registry_promisesummary_checked_at_01b2a7d2 ON public.registry_promisesummary USING btree (checked_at);

CREATE INDEX registry_provideranswer_subject_ef661050_like ON public.registry_provideranswer USING btree (subject varchar_pattern_ops);

CREATE INDEX registry_recoverycode_person_id_74270185 ON public.registry_recoverycode USING btree (person_id);

CREATE INDEX registry_redriveattempt_item_id_5bc352b1 ON public.registry_redriveattempt USING btree (item_id);

CREATE INDEX registry_redriveattempt_letter_id_a132e4cd ON public.registry_redriveattempt USING btree (letter_id);

CREATE INDEX registry_redriveitem_edit_id_f9b4bf03 ON public.registry_redriveitem USING btree (edit_id);

CREATE INDEX registry_redriveitem_job_id_1dac07a1 ON public.registry_redriveitem USING btree (job_id);

CREATE INDEX registry_redriveitem_letter_id_16568e3f ON public.registry_redriveitem USING btree (letter_id);

CREATE INDEX registry_redrivejob_approved_by_id_9e0d0064 ON public.registry_redrivejob USING btree (approved_by_id);

CREATE INDEX registry_redrivejob_idempotency_key_6e873da9_like ON public.registry_redrivejob USING btree (idempotency_key varchar_pattern_ops);

CREATE INDEX registry_redrivejob_requested_by_id_df7caf11 ON public.registry_redrivejob USING btree (requested_by_id);

CREATE INDEX registry_redrivejob_source_id_9e2b6353 ON public.registry_redrivejob USING btree (source_id);

CREATE INDEX registry_release_environment_id_e4610899 ON public.registry_release USING btree (environment_id);

CREATE INDEX registry_release_integration_id_19157a94 ON public.registry_release USING btree (integration_id);

CREATE INDEX registry_release_override_id_c6277e59 ON public.registry_release USING btree (override_id);

CREATE INDEX registry_release_released_by_id_fac2d630 ON public.registry_release USING btree (released_by_id);

CREATE INDEX registry_release_revision_id_0d968803 ON public.registry_release USING btree (revision_id);

CREATE INDEX registry_releasedversion_environment_id_8a5798d8 ON public.registry_releasedversion USING btree (environment_id);

CREATE INDEX registry_releasedversion_integration_id_ca6a9cc4 ON public.registry_releasedversion USING btree (integration_id);

CREATE INDEX registry_reorganisation_decided_by_id_833713e0 ON public.registry_reorganisation USING btree (decided_by_id);

CREATE INDEX registry_reorganisation_requested_by_id_2076b2d2 ON public.registry_reorganisation USING btree (requested_by_id);

CREATE INDEX registry_review_ended_by_id_0300b3c0 ON public.registry_review USING btree (ended_by_id);

CREATE INDEX registry_review_integration_id_37d92e6e ON public.registry_review USING btree (integration_id);

CREATE INDEX registry_review_revision_id_049e10cc ON public.registry_review USING btree (revision_id);

CREATE INDEX registry_review_submitted_by_id_5f050bef ON public.registry_review USING btree (submitted_by_id);

CREATE INDEX registry_reviewedcalls_review_id_07b6a37f ON public.registry_reviewedcalls USING btree (review_id);

CREATE INDEX registry_revision_based_on_id_d98f662d ON public.registry_revision USING btree (based_on_id);

CREATE INDEX registry_revision_created_by_id_32be3138 ON public.registry_revision USING btree (created_by_id);

CREATE INDEX registry_revision_integration_id_a183494e ON public.registry_revision USING btree (integration_id);

CREATE INDEX registry_rollout_ended_by_id_3db1f19e ON public.registry_rollout USING btree (ended_by_id);

CREATE INDEX registry_rollout_environment_id_e48f1c32 ON public.registry_rollout USING btree (environment_id);

CREATE INDEX registry_rollout_integration_id_2c48b258 ON public.registry_rollout USING btree (integration_id);

CREATE INDEX registry_rollout_revision_id_b0feada5 ON public.registry_rollout USING btree (revision_id);

CREATE INDEX registry_rollout_started_by_id_a559c6be ON public.registry_rollout USING btree (started_by_id);

CREATE INDEX registry_savedview_owner_id_85ee849d ON public.registry_savedview USING btree (owner_id);

CREATE INDEX registry_scenarioresult_person_id_3138ff82 ON public.registry_scenarioresult USING btree (person_id);

CREATE INDEX registry_scenarioresult_system_id_386585fb ON public.registry_scenarioresult USING btree (system_id);

CREATE INDEX registry_scheduledrelease_ended_by_id_8d767759 ON public.registry_scheduledrelease USING btree (ended_by_id);

CREATE INDEX registry_scheduledrelease_environment_id_6016830f ON public.registry_scheduledrelease USING btree (environment_id);

CREATE INDEX registry_scheduledrelease_integration_id_fca0e42a ON public.registry_scheduledrelease USING btree (integration_id);

CREATE INDEX registry_scheduledrelease_revision_id_2aaacf9e ON public.registry_scheduledrelease USING btree (revision_id);

CREATE INDEX registry_scheduledrelease_scheduled_by_id_64e17dc4 ON public.registry_scheduledrelease USING btree (scheduled_by_id);

CREATE INDEX registry_searchentry_integration_id_fc996631 ON public.registry_searchentry USING btree (integration_id);

CREATE INDEX registry_sharedlimit_environment_id_5cdd4657 ON public.registry_sharedlimit USING btree (environment_id);

CREATE INDEX registry_sharedlimit_integration_id_6554a540 ON public.registry_sharedlimit USING btree (integration_id);

CREATE INDEX registry_sharedlimit_system_id_7cb57371 ON public.registry_sharedlimit USING btree (system_id);

CREATE INDEX registry_shelveddescription_draft_id_f7ee2b18 ON public.registry_shelveddescription USING btree (draft_id);

CREATE INDEX registry_shelveddraft_shelved_by_id_6c58aeda ON public.registry_shelveddraft USING btree (shelved_by_id);

CREATE INDEX registry_signin_person_id_ad369ff9 ON public.registry_signin USING btree (person_id);

CREATE INDEX registry_signin_session_key_d1db7b85_like ON public.registry_signin USING btree (session_key varchar_pattern_ops);

CREATE INDEX registry_signoff_authority_id_8eec7b9a ON public.registry_signoff USING btree (authority_id);

CREATE INDEX registry_signoff_carried_from_id_94a98696 ON public.registry_signoff USING btree (carried_from_id);

CREATE INDEX registry_signoff_person_id_408bbc50 ON public.registry_signoff USING btree (person_id);

CREATE INDEX registry_signoff_review_id_0074d786 ON public.registry_signoff USING btree (review_id);

CREATE INDEX registry_sourcedestination_confirmed_by_id_19f104c5 ON public.registry_sourcedestination USING btree (confirmed_by_id);

CREATE INDEX registry_sourcedestination_proposed_by_id_200fa2b1 ON public.registry_sourcedestination USING btree (proposed_by_id);

CREATE INDEX registry_storedcondition_integration_id_4053e2b9 ON public.registry_storedcondition USING btree (integration_id);

CREATE INDEX registry_surveyfinding_integration_id_e73ac8a8 ON public.registry_surveyfinding USING btree (integration_id);

CREATE INDEX registry_surveyfinding_survey_id_394547cb ON public.registry_surveyfinding USING btree (survey_id);

CREATE INDEX registry_syntheticcheck_environment_id_4a479d0d ON public.registry_syntheticcheck USING btree (environment_id);

CREATE INDEX registry_syntheticcheck_integration_id_2a9b5404 ON public.registry_syntheticcheck USING btree (integration_id);

CREATE INDEX registry_syntheticcheck_started_by_id_4f35944a ON public.registry_syntheticcheck USING btree (started_by_id);

CREATE INDEX registry_system_slug_dd7939eb_like ON public.registry_system USING btree (slug varchar_pattern_ops);

CREATE INDEX registry_system_team_id_bc0e77f4 ON public.registry_system USING btree (team_id);

CREATE INDEX registry_tag_slug_0bb2130b_like ON public.registry_tag USING btree (slug varchar_pattern_ops);

CREATE INDEX registry_team_slug_d2dd0d33_like ON public.registry_team USING btree (slug varchar_pattern_ops);

CREATE INDEX registry_thread_opened_by_id_1abb05e8 ON public.registry_thread USING btree (opened_by_id);

CREATE INDEX registry_thread_resolved_by_id_1163dacd ON public.registry_thread USING btree (resolved_by_id);

CREATE INDEX registry_thread_review_id_57248daa ON public.registry_thread USING btree (review_id);

CREATE INDEX registry_thread_revision_id_87690e0a ON public.registry_thread USING btree (revision_id);

CREATE INDEX registry_token_created_by_id_51f0f2dc ON public.registry_token USING btree (created_by_id);

CREATE INDEX registry_token_digest_8e598af7_like ON public.registry_token USING btree (digest varchar_pattern_ops);

CREATE INDEX registry_token_environment_id_2d35ac47 ON public.registry_token USING btree (environment_id);

CREATE INDEX registry_token_person_id_92eaa27a ON public.registry_token USING btree (person_id);

CREATE INDEX registry_token_system_id_8aa0bf6d ON public.registry_token USING btree (system_id);

CREATE INDEX registry_trafficday_environment_id_061506ae ON public.registry_trafficday USING btree (environment_id);

CREATE INDEX registry_trafficminute_environment_id_70024e2f ON public.registry_trafficminute USING btree (environment_id);

CREATE INDEX registry_trafficminute_integration_id_c77b4ac8 ON public.registry_trafficminute USING btree (integration_id);

CREATE INDEX registry_traffictotal_environment_id_2dc959f3 ON public.registry_traffictotal USING btree (environment_id);

CREATE INDEX registry_traffictotal_integration_id_8d912387 ON public.registry_traffictotal USING btree (integration_id);

CREATE INDEX registry_unservedday_environment_id_aaf9a239 ON public.registry_unservedday USING btree (environment_id);

CREATE INDEX registry_unservedday_integration_name_9f8b8227 ON public.registry_unservedday USING btree (integration_name);

CREATE INDEX registry_unservedday_integration_name_9f8b8227_like ON public.registry_unservedday USING btree (integration_name varchar_pattern_ops);

CREATE INDEX registry_upload_person_id_7ec949c6 ON public.registry_upload USING btree (person_id);

CREATE INDEX registry_viewedsection_person_id_1d8584f4 ON public.registry_viewedsection USING btree (person_id);

CREATE INDEX registry_viewedsection_revision_id_bb9c06d2 ON public.registry_viewedsection USING btree (revision_id);

CREATE INDEX registry_visit_person_id_6f12842e ON public.registry_visit USING btree (person_id);

CREATE INDEX registry_visit_review_id_58473da9 ON public.registry_visit USING btree (review_id);

CREATE INDEX registry_visit_revision_id_c68223cf ON public.registry_visit USING btree (revision_id);

CREATE INDEX registry_webhook_created_by_id_a89d47db ON public.registry_webhook USING btree (created_by_id);

CREATE INDEX registry_withholding_by_id_569576d0 ON public.registry_withholding USING btree (by_id);

CREATE INDEX registry_withholding_reversed_by_id_d2e9ea77 ON public.registry_withholding USING btree (reversed_by_id);

CREATE INDEX release_by_content ON public.registry_release USING btree (content_hash);

CREATE INDEX release_by_hash ON public.registry_release USING btree (sha256 varchar_pattern_ops);

CREATE INDEX release_newest_of_integration ON public.registry_release USING btree (integration_id, environment_id, number DESC);

CREATE INDEX release_rolled_back ON public.registry_release USING btree (integration_id) WHERE ((kind)::text = 'rolled_back'::text);

CREATE UNIQUE INDEX reorganisation_waits_once ON public.registry_reorganisation USING btree (kind, subject) WHERE ((state)::text = 'waiting'::text);

CREATE INDEX report_of_integration ON public.registry_instancereport USING btree (integration_id, environment_id, reported_at);

CREATE INDEX review_approved_lately ON public.registry_review USING btree (ended_at, id) WHERE ((state)::text = 'approved'::text);

CREATE INDEX review_by_hash ON public.registry_review USING btree (content_hash);

CREATE INDEX review_check_with_obstacle ON public.registry_reviewcheck USING btree (review_id) WHERE (NOT (obstacle = ''::text));

CREATE UNIQUE INDEX review_one_open_per_integration ON public.registry_review USING btree (integration_id) WHERE ((state)::text = 'open'::text);

CREATE UNIQUE INDEX review_one_open_per_revision ON public.registry_review USING btree (revision_id) WHERE ((state)::text = 'open'::text);

CREATE INDEX review_open_by_author ON public.registry_review USING btree (submitted_by_id, submitted_at, id) WHERE ((state)::text = 'open'::text);

CREATE INDEX review_open_with_other_teams ON public.registry_review USING btree (revision_id) WHERE ((requirement ? 'teams'::text) AND ((state)::text = 'open'::text));

CREATE INDEX review_waiting ON public.registry_review USING btree (submitted_at, id) WHERE ((state)::text = 'open'::text);

CREATE INDEX revision_by_free_text ON public.registry_revision USING gin (replace((((((((((((jsonb_path_query_array(document, '$."topology"."gateway"'::jsonpath) || jsonb_path_query_array(document, '$."topology".*'::jsonpath)) || jsonb_path_query_array(document, '$."overview"."purpose"'::jsonpath)) || jsonb_path_query_array(document, '$."overview"."impact_if_down"'::jsonpath)) || jsonb_path_query_array(document, '$."notes"[*]."title"'::jsonpath)) || jsonb_path_query_array(document, '$."notes"[*]."text"'::jsonpath)) || jsonb_path_query_array(document, '$."answers"[*]."words"'::jsonpath)) || jsonb_path_query_array(document, '$."topics"[*]."broker"'::jsonpath)) || jsonb_path_query_array(document, '$."saga"."steps"[*]."service"'::jsonpath)) || jsonb_path_query_array(document, '$."contracts"[*]."address"'::jsonpath)) || jsonb_path_query_array(document, '$."contracts"[*]."definition"."location"'::jsonpath)))::text, '\n'::text, ' '::text) public.gin_trgm_ops);

CREATE INDEX revision_by_hash ON public.registry_revision USING btree (content_hash varchar_pattern_ops);

CREATE INDEX revision_draft ON public.registry_revision USING btree (id) WHERE ((state)::text = 'draft'::text);

CREATE INDEX revision_draft_by_creator ON public.registry_revision USING btree (created_by_id) WHERE ((state)::text = 'draft'::text);

CREATE UNIQUE INDEX revision_one_approved ON public.registry_revision USING btree (integration_id) WHERE ((state)::text = 'approved'::text);

CREATE UNIQUE INDEX revision_one_open ON public.registry_revision USING btree (integration_id) WHERE ((state)::text = ANY (ARRAY[('draft'::character varying)::text, ('in_review'::character varying)::text]));

CREATE UNIQUE INDEX rollout_one_at_a_time ON public.registry_rollout USING btree (integration_id, environment_id) WHERE ((state)::text = 'running'::text);

CREATE UNIQUE INDEX rule_reading_once ON public.registry_rulereading USING btree (COALESCE(server_id, (0)::bigint));

CREATE INDEX scenario_result_by_time ON public.registry_scenarioresult USING btree (reported_at);

CREATE UNIQUE INDEX scheduled_one_at_a_time ON public.registry_scheduledrelease USING btree (integration_id, environment_id) WHERE ((state)::text = 'waiting'::text);

CREATE INDEX scheduled_waiting ON public.registry_scheduledrelease USING btree (due_at, id) WHERE ((state)::text = 'waiting'::text);

CREATE INDEX schema_due ON public.registry_messageschema USING btree (due_at) WHERE (due_at IS NOT NULL);

CREATE INDEX search_alert_by_words ON public.registry_searchentry USING gin (vector) WHERE ((kind)::text = 'alert'::text);

CREATE INDEX search_contract_by_words ON public.registry_searchentry USING gin (vector) WHERE ((kind)::text = 'contract'::text);

CREATE INDEX search_entry_by_words ON public.registry_searchentry USING gin (vector);

CREATE UNIQUE INDEX search_entry_of_catalog_once ON public.registry_searchentry USING btree (pointer) WHERE (integration_id IS NULL);

CREATE INDEX search_environment_by_words ON public.registry_searchentry USING gin (vector) WHERE ((kind)::text = 'environment'::text);

CREATE INDEX search_error_by_words ON public.registry_searchentry USING gin (vector) WHERE ((kind)::text = 'error'::text);

CREATE INDEX search_event_by_words ON public.registry_searchentry USING gin (vector) WHERE ((kind)::text = 'event'::text);

CREATE INDEX search_integration_by_words ON public.registry_searchentry USING gin (vector) WHERE ((kind)::text = 'integration'::text);

CREATE INDEX search_operation_by_words ON public.registry_searchentry USING gin (vector) WHERE ((kind)::text = 'operation'::text);

CREATE INDEX search_running ON public.registry_lettersearch USING btree (advanced_at) WHERE ((state)::text = 'running'::text);

CREATE INDEX search_sample_by_words ON public.registry_searchentry USING gin (vector) WHERE ((id % (31)::bigint) = 0);

CREATE INDEX search_scenario_by_words ON public.registry_searchentry USING gin (vector) WHERE ((kind)::text = 'scenario'::text);

CREATE INDEX search_section_by_words ON public.registry_searchentry USING gin (vector) WHERE ((kind)::text = 'section'::text);

CREATE INDEX search_system_by_words ON public.registry_searchentry USING gin (vector) WHERE ((kind)::text = 'system'::text);

CREATE INDEX search_team_by_words ON public.registry_searchentry USING gin (vector) WHERE ((kind)::text = 'team'::text);

CREATE INDEX search_topic_by_words ON public.registry_searchentry USING gin (vector) WHERE ((kind)::text = 'topic'::text);

CREATE INDEX search_word_by_likeness ON public.registry_searchword USING gin (text public.gin_trgm_ops);

CREATE INDEX search_word_by_text ON public.registry_searchword USING btree (text);

CREATE UNIQUE INDEX sign_off_authority_once ON public.registry_signoff USING btree (review_id, authority_id) WHERE ((voided_at IS NULL) AND (NOT ((role)::text = 'provider_lead'::text)));

CREATE UNIQUE INDEX sign_off_authority_once_as_provider ON public.registry_signoff USING btree (review_id, authority_id) WHERE ((voided_at IS NULL) AND (NOT ((role)::text = 'consumer_lead'::text)));

CREATE UNIQUE INDEX sign_off_person_once ON public.registry_signoff USING btree (review_id, person_id) WHERE ((voided_at IS NULL) AND (NOT ((role)::text = 'provider_lead'::text)));

CREATE UNIQUE INDEX sign_off_person_once_as_provider ON public.registry_signoff USING btree (review_id, person_id) WHERE ((voided_at IS NULL) AND (NOT ((role)::text = 'consumer_lead'::text)));

CREATE INDEX socialaccount_socialaccount_user_id_8146e70c ON public.socialaccount_socialaccount USING btree (user_id);

CREATE INDEX socialaccount_socialtoken_account_id_951f210e ON public.socialaccount_socialtoken USING btree (account_id);

CREATE INDEX socialaccount_socialtoken_app_id_636a42d7 ON public.socialaccount_socialtoken USING btree (app_id);

CREATE INDEX source_by_age ON public.registry_deadlettersource USING btree (open_since, id) WHERE (open_since IS NOT NULL);

CREATE INDEX source_in_trouble ON public.registry_deadlettersource USING btree (id) WHERE (NOT ((trouble)::text = ''::text));

CREATE INDEX source_of_integration ON public.registry_deadlettersource USING btree (integration_id, topic);

CREATE INDEX survey_finding_by_involved ON public.registry_surveyfinding USING gin (involved_slugs);

CREATE INDEX survey_finding_by_rule ON public.registry_surveyfinding USING btree (code, id);

CREATE INDEX survey_finding_by_severity ON public.registry_surveyfinding USING btree (severity, id);

CREATE INDEX synthetic_check_due ON public.registry_syntheticcheck USING btree (due_at) WHERE (due_at IS NOT NULL);

CREATE INDEX synthetic_check_hour_by_time ON public.registry_syntheticcheckhour USING btree (hour);

CREATE UNIQUE INDEX synthetic_check_one_outage ON public.registry_syntheticcheckoutage USING btree (synthetic_check_id) WHERE (ended_at IS NULL);

CREATE INDEX synthetic_outage_by_end ON public.registry_syntheticcheckoutage USING btree (ended_at);

CREATE INDEX synthetic_outage_of_check ON public.registry_syntheticcheckoutage USING btree (synthetic_check_id, started_at DESC);

CREATE INDEX system_by_custom_field ON public.registry_system USING gin (custom_fields jsonb_path_ops);

CREATE INDEX system_by_lower_name ON public.registry_system USING btree (lower((name)::text));

CREATE INDEX system_by_name ON public.registry_system USING btree (name, id);

CREATE INDEX tagging_by_tag ON public.registry_tagging USING btree (tag_id, integration_id);

CREATE INDEX team_by_name ON public.registry_team USING btree (name, id);

CREATE INDEX thread_unresolved ON public.registry_thread USING btree (revision_id) WHERE (resolved_at IS NULL);

CREATE INDEX traffic_by_minute ON public.registry_trafficminute USING btree (minute);

CREATE INDEX traffic_snapshot_by_time ON public.registry_trafficsnapshot USING btree (at);

CREATE UNIQUE INDEX unique_primary_email ON public.account_emailaddress USING btree (user_id, "primary") WHERE "primary";

CREATE UNIQUE INDEX unique_verified_email ON public.account_emailaddress USING btree (email) WHERE verified;

CREATE INDEX upload_by_age ON public.registry_upload USING btree (created_at);

CREATE TRIGGER attempt_no_truncate BEFORE TRUNCATE ON public.registry_redriveattempt FOR EACH STATEMENT EXECUTE FUNCTION public.registry_refuse('attempt_stays');

CREATE TRIGGER attempt_stays BEFORE DELETE ON public.registry_redriveattempt FOR EACH ROW WHEN ((COALESCE(current_setting('registry.deleting'::text, true), ''::text) <> 'letters'::text)) EXECUTE FUNCTION public.registry_refuse('attempt_stays');

CREATE TRIGGER chain_head_follows_events BEFORE INSERT OR UPDATE ON public.registry_chainhead FOR EACH ROW WHEN ((pg_trigger_depth() = 0)) EXECUTE FUNCTION public.registry_refuse('chain_head_follows_events');

CREATE TRIGGER chain_head_no_truncate BEFORE TRUNCATE ON public.registry_chainhead FOR EACH STATEMENT EXECUTE FUNCTION public.registry_refuse('chain_head_follows_events');

CREATE TRIGGER chain_head_stays BEFORE DELETE ON public.registry_chainhead FOR EACH ROW EXECUTE FUNCTION public.registry_refuse('chain_head_follows_events');

CREATE TRIGGER checkpoint_never_changes BEFORE DELETE OR UPDATE ON public.registry_chaincheckpoint FOR EACH ROW EXECUTE FUNCTION public.registry_refuse('checkpoint_never_changes');

CREATE TRIGGER comment_guard BEFORE UPDATE ON public.registry_comment FOR EACH ROW EXECUTE FUNCTION public.registry_comment_guard();

CREATE TRIGGER comment_no_truncate BEFORE TRUNCATE ON public.registry_comment FOR EACH STATEMENT EXECUTE FUNCTION public.registry_refuse('comment_never_changes');

CREATE TRIGGER comment_stays BEFORE DELETE ON public.registry_comment FOR EACH ROW WHEN ((COALESCE(current_setting('registry.deleting'::text, true), ''::text) <> 'proposal'::text)) EXECUTE FUNCTION public.registry_refuse('comment_never_changes');

CREATE TRIGGER comment_version_never_changes BEFORE DELETE OR UPDATE ON public.registry_commentversion FOR EACH ROW WHEN ((COALESCE(current_setting('registry.deleting'::text, true), ''::text) <> 'proposal'::text)) EXECUTE FUNCTION public.registry_refuse('comment_never_changes');

CREATE TRIGGER description_guard AFTER INSERT OR DELETE OR UPDATE ON public.registry_description FOR EACH ROW EXECUTE FUNCTION public.registry_description_guard();

CREATE TRIGGER event_chain BEFORE INSERT ON public.registry_event FOR EACH ROW EXECUTE FUNCTION public.registry_event_chain();

CREATE TRIGGER event_never_changes BEFORE UPDATE ON public.registry_event FOR EACH ROW EXECUTE FUNCTION public.registry_refuse('event_never_changes');

CREATE TRIGGER event_no_truncate BEFORE TRUNCATE ON public.registry_event FOR EACH STATEMENT EXECUTE FUNCTION public.registry_refuse('event_never_changes');

CREATE TRIGGER event_stays_until_archived BEFORE DELETE ON public.registry_event FOR EACH ROW WHEN ((NOT public.registry_is_archived((old.chain)::text, old.sequence))) EXECUTE FUNCTION public.registry_refuse('event_never_changes');

CREATE TRIGGER event_writer_is_announced BEFORE INSERT ON public.registry_event FOR EACH STATEMENT EXECUTE FUNCTION public.registry_announce_event_writer();

CREATE TRIGGER integration_copies_live_values BEFORE INSERT OR UPDATE OF type, criticality, criticality_rank, main_criticality_rank, has_other_live_values ON public.registry_integration FOR EACH ROW EXECUTE FUNCTION public.registry_copy_live_values();

CREATE TRIGGER letter_move_never_changes BEFORE DELETE OR UPDATE ON public.registry_lettermove FOR EACH ROW WHEN ((COALESCE(current_setting('registry.deleting'::text, true), ''::text) <> 'letters'::text)) EXECUTE FUNCTION public.registry_refuse('letter_move_never_changes');

CREATE TRIGGER letter_move_no_truncate BEFORE TRUNCATE ON public.registry_lettermove FOR EACH STATEMENT EXECUTE FUNCTION public.registry_refuse('letter_move_never_changes');

CREATE TRIGGER letter_moves AFTER INSERT OR UPDATE ON public.registry_deadletter FOR EACH ROW EXECUTE FUNCTION public.registry_letter_moves();

CREATE TRIGGER letter_no_truncate BEFORE TRUNCATE ON public.registry_deadletter FOR EACH STATEMENT EXECUTE FUNCTION public.registry_refuse('letter_stays');

CREATE TRIGGER letter_stays BEFORE DELETE ON public.registry_deadletter FOR EACH ROW WHEN ((COALESCE(current_setting('registry.deleting'::text, true), ''::text) <> 'letters'::text)) EXECUTE FUNCTION public.registry_refuse('letter_stays');

CREATE TRIGGER letter_words AFTER INSERT OR UPDATE OF error_class, reason, message, wire_id, ordering_key ON public.registry_deadletter FOR EACH ROW EXECUTE FUNCTION public.registry_letter_words();

CREATE TRIGGER live_period_refreshes_integration AFTER INSERT OR UPDATE ON public.registry_liveperiod FOR EACH ROW EXECUTE FUNCTION public.registry_refresh_live_values();

CREATE TRIGGER override_guard BEFORE UPDATE ON public.registry_override FOR EACH ROW EXECUTE FUNCTION public.registry_override_guard();

CREATE TRIGGER override_no_truncate BEFORE TRUNCATE ON public.registry_override FOR EACH STATEMENT EXECUTE FUNCTION public.registry_refuse('override_stays');

CREATE TRIGGER override_stays BEFORE DELETE ON public.registry_override FOR EACH ROW EXECUTE FUNCTION public.registry_refuse('override_stays');

CREATE TRIGGER party_follows_handover BEFORE INSERT ON public.registry_indexedparty FOR EACH ROW EXECUTE FUNCTION public.registry_apply_handover();

CREATE TRIGGER payload_edit_stays BEFORE UPDATE ON public.registry_payloadedit FOR EACH ROW EXECUTE FUNCTION public.registry_refuse('payload_edit_stays');

CREATE TRIGGER payload_never_changes BEFORE UPDATE ON public.registry_payload FOR EACH ROW EXECUTE FUNCTION public.registry_refuse('payload_never_changes');

CREATE TRIGGER release_counter_guard BEFORE UPDATE ON public.registry_releasecounter FOR EACH ROW EXECUTE FUNCTION public.registry_release_counter_guard();

CREATE TRIGGER release_is_summed_up AFTER INSERT ON public.registry_release FOR EACH ROW EXECUTE FUNCTION public.registry_sum_up_release();

CREATE TRIGGER release_never_changes BEFORE DELETE OR UPDATE ON public.registry_release FOR EACH ROW EXECUTE FUNCTION public.registry_refuse('release_never_changes');

CREATE TRIGGER release_no_truncate BEFORE TRUNCATE ON public.registry_release FOR EACH STATEMENT EXECUTE FUNCTION public.registry_refuse('release_never_changes');

CREATE TRIGGER release_starts_live_period AFTER INSERT ON public.registry_release FOR EACH ROW EXECUTE FUNCTION public.registry_start_live_period();

CREATE TRIGGER retirement_ends_live_periods AFTER UPDATE OF state ON public.registry_integration FOR EACH ROW WHEN ((((new.state)::text = 'retired'::text) AND ((old.state)::text <> 'retired'::text))) EXECUTE FUNCTION public.registry_end_live_periods();

CREATE TRIGGER review_guard BEFORE UPDATE ON public.registry_review FOR EACH ROW EXECUTE FUNCTION public.registry_review_guard();

CREATE TRIGGER review_no_truncate BEFORE TRUNCATE ON public.registry_review FOR EACH STATEMENT EXECUTE FUNCTION public.registry_refuse('review_stays');

CREATE TRIGGER review_stays BEFORE DELETE ON public.registry_review FOR EACH ROW WHEN ((COALESCE(current_setting('registry.deleting'::text, true), ''::text) <> 'proposal'::text)) EXECUTE FUNCTION public.registry_refuse('review_stays');

CREATE TRIGGER revision_approved_stays BEFORE DELETE ON public.registry_revision FOR EACH ROW WHEN (((old.state)::text <> 'draft'::text)) EXECUTE FUNCTION public.registry_refuse('revision_approved_stays');

CREATE TRIGGER revision_guard BEFORE UPDATE ON public.registry_revision FOR EACH ROW EXECUTE FUNCTION public.registry_revision_guard();

CREATE TRIGGER revision_no_truncate BEFORE TRUNCATE ON public.registry_revision FOR EACH STATEMENT EXECUTE FUNCTION public.registry_refuse('revision_approved_stays');

CREATE TRIGGER rollout_starts_live_period AFTER INSERT ON public.registry_rollout FOR EACH ROW EXECUTE FUNCTION public.registry_start_live_period();

CREATE TRIGGER scheduled_ended_never_changes BEFORE UPDATE ON public.registry_scheduledrelease FOR EACH ROW WHEN (((old.state)::text <> 'waiting'::text)) EXECUTE FUNCTION public.registry_refuse('scheduled_ended_never_changes');

CREATE TRIGGER scheduled_no_truncate BEFORE TRUNCATE ON public.registry_scheduledrelease FOR EACH STATEMENT EXECUTE FUNCTION public.registry_refuse('scheduled_stays');

CREATE TRIGGER scheduled_stays BEFORE DELETE ON public.registry_scheduledrelease FOR EACH ROW EXECUTE FUNCTION public.registry_refuse('scheduled_stays');

CREATE TRIGGER sign_off_guard BEFORE UPDATE ON public.registry_signoff FOR EACH ROW EXECUTE FUNCTION public.registry_sign_off_guard();

CREATE TRIGGER sign_off_no_truncate BEFORE TRUNCATE ON public.registry_signoff FOR EACH STATEMENT EXECUTE FUNCTION public.registry_refuse('sign_off_stays');

CREATE TRIGGER sign_off_stays BEFORE DELETE ON public.registry_signoff FOR EACH ROW WHEN ((COALESCE(current_setting('registry.deleting'::text, true), ''::text) <> 'proposal'::text)) EXECUTE FUNCTION public.registry_refuse('sign_off_stays');

CREATE TRIGGER thread_no_truncate BEFORE TRUNCATE ON public.registry_thread FOR EACH STATEMENT EXECUTE FUNCTION public.registry_refuse('thread_stays');

CREATE TRIGGER thread_stays BEFORE DELETE ON public.registry_thread FOR EACH ROW WHEN ((COALESCE(current_setting('registry.deleting'::text, true), ''::text) <> 'proposal'::text)) EXECUTE FUNCTION public.registry_refuse('thread_stays');

CREATE TRIGGER token_change_is_counted AFTER INSERT OR DELETE OR UPDATE OF digest, kind, system_id, environment_id, expires_at, revoked_at OR TRUNCATE ON public.registry_token FOR EACH STATEMENT EXECUTE FUNCTION public.registry_count_token_change();

ALTER TABLE ONLY public.account_emailaddress
    ADD CONSTRAINT account_emailaddress_user_id_2c513194_fk_registry_person_id FOREIGN KEY (user_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.account_emailconfirmation
    ADD CONSTRAINT account_emailconfirm_email_address_id_5b7f8c58_fk_account_e FOREIGN KEY (email_address_id) REFERENCES public.account_emailaddress(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_commentversion
    ADD CONSTRAINT comment_version_of_comment FOREIGN KEY (comment_id) REFERENCES public.registry_comment(id) ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.django_admin_log
    ADD CONSTRAINT django_admin_log_content_type_id_c4bce8eb_fk_django_co FOREIGN KEY (content_type_id) REFERENCES public.django_content_type(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.django_admin_log
    ADD CONSTRAINT django_admin_log_user_id_c564eba6_fk_registry_person_id FOREIGN KEY (user_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_importrun
    ADD CONSTRAINT import_run_of_upload FOREIGN KEY (upload_id) REFERENCES public.registry_upload(key) ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_indexedsystem
    ADD CONSTRAINT indexed_system_of_revision FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_integration
    ADD CONSTRAINT integration_current_is_its_own FOREIGN KEY (current_id, id) REFERENCES public.registry_revision(id, integration_id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_integration
    ADD CONSTRAINT integration_in_force_is_its_own FOREIGN KEY (in_force_id, id) REFERENCES public.registry_revision(id, integration_id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_alert
    ADD CONSTRAINT registry_alert_environment_id_21028ce4_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_alert
    ADD CONSTRAINT registry_alert_integration_id_dfd48d5b_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_alertingtoken
    ADD CONSTRAINT registry_alertingtoken_token_id_6aaab09e_fk_registry_token_id FOREIGN KEY (token_id) REFERENCES public.registry_token(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_alertmanager
    ADD CONSTRAINT registry_alertmanage_environment_id_30914448_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_alerttest
    ADD CONSTRAINT registry_alerttest_integration_id_4f2a8f23_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_alerttest
    ADD CONSTRAINT registry_alerttest_sent_by_id_7d99778f_fk_registry_person_id FOREIGN KEY (sent_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_authenticatorapp
    ADD CONSTRAINT registry_authenticat_person_id_571f78d4_fk_registry_ FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_broker
    ADD CONSTRAINT registry_broker_environment_id_e8fd2a8c_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_changeset
    ADD CONSTRAINT registry_changeset_author_id_d295269a_fk_registry_person_id FOREIGN KEY (author_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_changeset
    ADD CONSTRAINT registry_changeset_created_by_id_4b4f491f_fk_registry_person_id FOREIGN KEY (created_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_changesetentry
    ADD CONSTRAINT registry_changeseten_change_set_id_fce6bbcc_fk_registry_ FOREIGN KEY (change_set_id) REFERENCES public.registry_changeset(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_changesetentry
    ADD CONSTRAINT registry_changeseten_integration_id_ea08c37c_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_changesetentry
    ADD CONSTRAINT registry_changeseten_review_id_c83598fc_fk_registry_ FOREIGN KEY (review_id) REFERENCES public.registry_review(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_changesetrun
    ADD CONSTRAINT registry_changesetru_change_set_id_e9c6bdbf_fk_registry_ FOREIGN KEY (change_set_id) REFERENCES public.registry_changeset(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_changesetrun
    ADD CONSTRAINT registry_changesetrun_by_id_86f8a733_fk_registry_person_id FOREIGN KEY (by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_changesetstep
    ADD CONSTRAINT registry_changesetst_entry_id_5a29b9cd_fk_registry_ FOREIGN KEY (entry_id) REFERENCES public.registry_changesetentry(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_changesetstep
    ADD CONSTRAINT registry_changesetst_run_id_adc5e646_fk_registry_ FOREIGN KEY (run_id) REFERENCES public.registry_changesetrun(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_comment
    ADD CONSTRAINT registry_comment_by_id_6d594078_fk_registry_person_id FOREIGN KEY (by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_comment
    ADD CONSTRAINT registry_comment_decided_by_id_584994bb_fk_registry_person_id FOREIGN KEY (decided_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_comment
    ADD CONSTRAINT registry_comment_thread_id_8f010571_fk_registry_thread_id FOREIGN KEY (thread_id) REFERENCES public.registry_thread(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_consumerlag
    ADD CONSTRAINT registry_consumerlag_broker_id_72472183_fk_registry_broker_id FOREIGN KEY (broker_id) REFERENCES public.registry_broker(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_contribution
    ADD CONSTRAINT registry_contributio_revision_id_2e4a7554_fk_registry_ FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_contribution
    ADD CONSTRAINT registry_contribution_person_id_9d076637_fk_registry_person_id FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_deadletter
    ADD CONSTRAINT registry_deadletter_assignee_id_d1f55d1c_fk_registry_person_id FOREIGN KEY (assignee_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_deadletter
    ADD CONSTRAINT registry_deadletter_group_id_26b3a36a_fk_registry_ FOREIGN KEY (group_id) REFERENCES public.registry_deadlettergroup(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_deadletter
    ADD CONSTRAINT registry_deadletter_moved_by_id_b83b5ff0_fk_registry_person_id FOREIGN KEY (moved_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_deadletter
    ADD CONSTRAINT registry_deadletter_parent_id_45ab9812_fk_registry_ FOREIGN KEY (parent_id) REFERENCES public.registry_deadletter(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_deadletter
    ADD CONSTRAINT registry_deadletter_root_id_a1ee3b50_fk_registry_deadletter_id FOREIGN KEY (root_id) REFERENCES public.registry_deadletter(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_deadletter
    ADD CONSTRAINT registry_deadletter_source_id_08e7d3ec_fk_registry_ FOREIGN KEY (source_id) REFERENCES public.registry_deadlettersource(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_deadlettergroup
    ADD CONSTRAINT registry_deadletterg_merged_into_id_dd007b11_fk_registry_ FOREIGN KEY (merged_into_id) REFERENCES public.registry_deadlettergroup(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_deadlettergroup
    ADD CONSTRAINT registry_deadletterg_source_id_7029d123_fk_registry_ FOREIGN KEY (source_id) REFERENCES public.registry_deadlettersource(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_deadlettersource
    ADD CONSTRAINT registry_deadletters_broker_id_5019efe1_fk_registry_ FOREIGN KEY (broker_id) REFERENCES public.registry_broker(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_deadlettersource
    ADD CONSTRAINT registry_deadletters_consented_by_id_cc9805d0_fk_registry_ FOREIGN KEY (consented_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_deadlettersource
    ADD CONSTRAINT registry_deadletters_integration_id_f4a51772_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_deadlettersource
    ADD CONSTRAINT registry_deadlettersource_team_id_cd83e932_fk_registry_team_id FOREIGN KEY (team_id) REFERENCES public.registry_team(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_delegation
    ADD CONSTRAINT registry_delegation_delegate_id_dd776b7d_fk_registry_person_id FOREIGN KEY (delegate_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_delegation
    ADD CONSTRAINT registry_delegation_holder_id_a3d1e166_fk_registry_person_id FOREIGN KEY (holder_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_delegation
    ADD CONSTRAINT registry_delegation_revoked_by_id_e5f955d3_fk_registry_ FOREIGN KEY (revoked_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_delivery
    ADD CONSTRAINT registry_delivery_webhook_id_ffdf4dc5_fk_registry_webhook_id FOREIGN KEY (webhook_id) REFERENCES public.registry_webhook(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_deliveryattempt
    ADD CONSTRAINT registry_deliveryatt_delivery_id_7f0bfc1c_fk_registry_ FOREIGN KEY (delivery_id) REFERENCES public.registry_delivery(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_depthreading
    ADD CONSTRAINT registry_depthreadin_source_id_b18bb494_fk_registry_ FOREIGN KEY (source_id) REFERENCES public.registry_deadlettersource(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_description
    ADD CONSTRAINT registry_description_integration_id_cee3eb31_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_description
    ADD CONSTRAINT registry_description_revision_id_8a197e3a_fk_registry_ FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_description
    ADD CONSTRAINT registry_description_saved_by_id_b65751db_fk_registry_person_id FOREIGN KEY (saved_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_draftedit
    ADD CONSTRAINT registry_draftedit_by_id_2098c00d_fk_registry_person_id FOREIGN KEY (by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_draftedit
    ADD CONSTRAINT registry_draftedit_revision_id_0a003587_fk_registry_revision_id FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_environment
    ADD CONSTRAINT registry_environment_promoted_from_id_9a234fd8_fk_registry_ FOREIGN KEY (promoted_from_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_event
    ADD CONSTRAINT registry_event_actor_id_5ace53c9_fk_registry_person_id FOREIGN KEY (actor_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_failedtest
    ADD CONSTRAINT registry_failedtest_passed_in_id_a558f17e_fk_registry_ FOREIGN KEY (passed_in_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_failedtest
    ADD CONSTRAINT registry_failedtest_person_id_2fd6e885_fk_registry_person_id FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_failedtest
    ADD CONSTRAINT registry_failedtest_revision_id_f2812748_fk_registry_ FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_failedtest
    ADD CONSTRAINT registry_failedtest_system_id_985851fb_fk_registry_system_id FOREIGN KEY (system_id) REFERENCES public.registry_system(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_filedelivery
    ADD CONSTRAINT registry_filedelivery_feed_id_e9734056_fk_registry_filefeed_id FOREIGN KEY (feed_id) REFERENCES public.registry_filefeed(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_fileexcuse
    ADD CONSTRAINT registry_fileexcuse_feed_id_3dff5ace_fk_registry_filefeed_id FOREIGN KEY (feed_id) REFERENCES public.registry_filefeed(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_filefeed
    ADD CONSTRAINT registry_filefeed_environment_id_a687e101_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_filefeed
    ADD CONSTRAINT registry_filefeed_integration_id_fba8e46b_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_filerun
    ADD CONSTRAINT registry_filerun_feed_id_13eda923_fk_registry_filefeed_id FOREIGN KEY (feed_id) REFERENCES public.registry_filefeed(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_followedsource
    ADD CONSTRAINT registry_followedsou_followed_by_id_14da7d14_fk_registry_ FOREIGN KEY (followed_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_followedsource
    ADD CONSTRAINT registry_followedsou_integration_id_b581c5c9_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_formeridentity
    ADD CONSTRAINT registry_formerident_person_id_15b8c1bd_fk_registry_ FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_grouphour
    ADD CONSTRAINT registry_grouphour_group_id_e75126f8_fk_registry_ FOREIGN KEY (group_id) REFERENCES public.registry_deadlettergroup(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_handover
    ADD CONSTRAINT registry_handover_integration_id_6b129cfc_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_healthpoint
    ADD CONSTRAINT registry_healthpoint_environment_id_aaa11544_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_healthpoint
    ADD CONSTRAINT registry_healthpoint_integration_id_96e8deb9_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_inboxwatch
    ADD CONSTRAINT registry_inboxwatch_person_id_50dc3894_fk_registry_person_id FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_indexedcontract
    ADD CONSTRAINT registry_indexedcont_revision_id_fe1b1b53_fk_registry_ FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_indexedevent
    ADD CONSTRAINT registry_indexedeven_revision_id_92c5dc91_fk_registry_ FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_indexedfinding
    ADD CONSTRAINT registry_indexedfind_revision_id_ba865d20_fk_registry_ FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_indexedparty
    ADD CONSTRAINT registry_indexedpart_revision_id_1010936f_fk_registry_ FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_indexedparty
    ADD CONSTRAINT registry_indexedparty_system_id_8bf79ab0_fk_registry_system_id FOREIGN KEY (system_id) REFERENCES public.registry_system(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_indexedtopic
    ADD CONSTRAINT registry_indexedtopi_revision_id_a5aa951e_fk_registry_ FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_instance
    ADD CONSTRAINT registry_instance_environment_id_3c1d93d7_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_instance
    ADD CONSTRAINT registry_instance_system_id_c0b6ae59_fk_registry_system_id FOREIGN KEY (system_id) REFERENCES public.registry_system(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_instancereport
    ADD CONSTRAINT registry_instancerep_environment_id_8f1b89ee_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_instancereport
    ADD CONSTRAINT registry_instancerep_instance_id_9b968eb6_fk_registry_ FOREIGN KEY (instance_id) REFERENCES public.registry_instance(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_instancereport
    ADD CONSTRAINT registry_instancerep_integration_id_ea8c7347_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_integration
    ADD CONSTRAINT registry_integration_confirmed_by_id_c616ca8b_fk_registry_ FOREIGN KEY (confirmed_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_integration
    ADD CONSTRAINT registry_integration_created_by_id_8555b97c_fk_registry_ FOREIGN KEY (created_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_integration
    ADD CONSTRAINT registry_integration_current_id_68f2bfe4_fk_registry_ FOREIGN KEY (current_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_integration
    ADD CONSTRAINT registry_integration_in_force_id_333b274f_fk_registry_ FOREIGN KEY (in_force_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_integration
    ADD CONSTRAINT registry_integration_owner_id_ecd0c1e4_fk_registry_person_id FOREIGN KEY (owner_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_integration
    ADD CONSTRAINT registry_integration_retirement_requested_8b46ce03_fk_registry_ FOREIGN KEY (retirement_requested_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_judgement
    ADD CONSTRAINT registry_judgement_environment_id_3c9fa7cc_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_judgement
    ADD CONSTRAINT registry_judgement_integration_id_a4a14b36_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_ledgerreading
    ADD CONSTRAINT registry_ledgerreadi_source_id_61b85997_fk_registry_ FOREIGN KEY (source_id) REFERENCES public.registry_deadlettersource(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_leftoutcalls
    ADD CONSTRAINT registry_leftoutcall_environment_id_e8c8e7a2_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_lettermove
    ADD CONSTRAINT registry_lettermove_by_id_7d99da07_fk_registry_person_id FOREIGN KEY (by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_lettermove
    ADD CONSTRAINT registry_lettermove_letter_id_daebc108_fk_registry_ FOREIGN KEY (letter_id) REFERENCES public.registry_deadletter(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_letternote
    ADD CONSTRAINT registry_letternote_by_id_1cb64536_fk_registry_person_id FOREIGN KEY (by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_letternote
    ADD CONSTRAINT registry_letternote_letter_id_7750bfc7_fk_registry_ FOREIGN KEY (letter_id) REFERENCES public.registry_deadletter(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_lettersearch
    ADD CONSTRAINT registry_lettersearc_source_id_e5601f02_fk_registry_ FOREIGN KEY (source_id) REFERENCES public.registry_deadlettersource(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_letterwords
    ADD CONSTRAINT registry_letterwords_letter_id_e489c9ff_fk_registry_ FOREIGN KEY (letter_id) REFERENCES public.registry_deadletter(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_letterwords
    ADD CONSTRAINT registry_letterwords_source_id_5c399b92_fk_registry_ FOREIGN KEY (source_id) REFERENCES public.registry_deadlettersource(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_listpreference
    ADD CONSTRAINT registry_listprefere_default_view_id_d8f940b2_fk_registry_ FOREIGN KEY (default_view_id) REFERENCES public.registry_savedview(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_listpreference
    ADD CONSTRAINT registry_listprefere_person_id_20ed0feb_fk_registry_ FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_liveperiod
    ADD CONSTRAINT registry_liveperiod_environment_id_24b96339_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_liveperiod
    ADD CONSTRAINT registry_liveperiod_integration_id_070dfae3_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_liveperiod
    ADD CONSTRAINT registry_liveperiod_revision_id_f4098d0b_fk_registry_ FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_loadedroutes
    ADD CONSTRAINT registry_loadedroute_alertmanager_id_61d8f631_fk_registry_ FOREIGN KEY (alertmanager_id) REFERENCES public.registry_alertmanager(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_loadedroutes
    ADD CONSTRAINT registry_loadedroute_integration_id_3af5423c_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_loadedrules
    ADD CONSTRAINT registry_loadedrules_integration_id_1338f516_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_loadedrules
    ADD CONSTRAINT registry_loadedrules_reading_id_884183cd_fk_registry_ FOREIGN KEY (reading_id) REFERENCES public.registry_rulereading(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_measurement
    ADD CONSTRAINT registry_measurement_environment_id_03312311_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_measurement
    ADD CONSTRAINT registry_measurement_integration_id_bb1f1f03_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_membership
    ADD CONSTRAINT registry_membership_person_id_7bab2f0d_fk_registry_person_id FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_membership
    ADD CONSTRAINT registry_membership_team_id_54791863_fk_registry_team_id FOREIGN KEY (team_id) REFERENCES public.registry_team(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_messagehour
    ADD CONSTRAINT registry_messagehour_environment_id_2ef04231_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_messagehour
    ADD CONSTRAINT registry_messagehour_integration_id_6cbeaeef_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_messageschema
    ADD CONSTRAINT registry_messageschema_broker_id_e4048578_fk_registry_broker_id FOREIGN KEY (broker_id) REFERENCES public.registry_broker(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_namerule
    ADD CONSTRAINT registry_namerule_system_id_d0c97f97_fk_registry_system_id FOREIGN KEY (system_id) REFERENCES public.registry_system(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_notice
    ADD CONSTRAINT registry_notice_person_id_54dd1ab1_fk_registry_person_id FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_nudge
    ADD CONSTRAINT registry_nudge_review_id_d12f0654_fk_registry_review_id FOREIGN KEY (review_id) REFERENCES public.registry_review(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_observation
    ADD CONSTRAINT registry_observation_environment_id_ef5bf4d0_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_observation
    ADD CONSTRAINT registry_observation_integration_id_f9a8c0b2_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_observedday
    ADD CONSTRAINT registry_observedday_pair_id_deda1eaf_fk_registry_ FOREIGN KEY (pair_id) REFERENCES public.registry_observedpair(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_observedpair
    ADD CONSTRAINT registry_observedpai_server_id_4e680d3b_fk_registry_ FOREIGN KEY (server_id) REFERENCES public.registry_telemetryserver(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_observedreading
    ADD CONSTRAINT registry_observedrea_environment_id_25cf82d9_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_observedreading
    ADD CONSTRAINT registry_observedrea_integration_id_6a607cbd_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_observedtopic
    ADD CONSTRAINT registry_observedtopic_broker_id_e6c521fb_fk_registry_broker_id FOREIGN KEY (broker_id) REFERENCES public.registry_broker(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_organisation
    ADD CONSTRAINT registry_organisatio_logo_id_75727b5a_fk_registry_ FOREIGN KEY (logo_id) REFERENCES public.registry_attachedfile(sha256) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_override
    ADD CONSTRAINT registry_override_begun_by_id_b92df549_fk_registry_person_id FOREIGN KEY (begun_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_override
    ADD CONSTRAINT registry_override_ended_by_id_c95a19aa_fk_registry_person_id FOREIGN KEY (ended_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_override
    ADD CONSTRAINT registry_override_environment_id_84c04ae5_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_override
    ADD CONSTRAINT registry_override_integration_id_ee80d628_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_override
    ADD CONSTRAINT registry_override_original_id_39b3c2aa_fk_registry_override_id FOREIGN KEY (original_id) REFERENCES public.registry_override(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_override
    ADD CONSTRAINT registry_override_reviewed_by_id_295b5522_fk_registry_person_id FOREIGN KEY (reviewed_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_passkey
    ADD CONSTRAINT registry_passkey_person_id_256a8f42_fk_registry_person_id FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_payload
    ADD CONSTRAINT registry_payload_letter_id_65688b60_fk_registry_deadletter_id FOREIGN KEY (letter_id) REFERENCES public.registry_deadletter(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_payload
    ADD CONSTRAINT registry_payload_source_id_19941b12_fk_registry_ FOREIGN KEY (source_id) REFERENCES public.registry_deadlettersource(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_payloadedit
    ADD CONSTRAINT registry_payloadedit_by_id_02255ead_fk_registry_person_id FOREIGN KEY (by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_payloadedit
    ADD CONSTRAINT registry_payloadedit_letter_id_d244a424_fk_registry_ FOREIGN KEY (letter_id) REFERENCES public.registry_deadletter(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_pendingcomment
    ADD CONSTRAINT registry_pendingcomm_person_id_e61b27bd_fk_registry_ FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_pendingcomment
    ADD CONSTRAINT registry_pendingcomm_revision_id_de91eefd_fk_registry_ FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_pendingcomment
    ADD CONSTRAINT registry_pendingcomm_thread_id_2f3ece9f_fk_registry_ FOREIGN KEY (thread_id) REFERENCES public.registry_thread(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_pendingpromotion
    ADD CONSTRAINT registry_pendingprom_environment_id_da2b0c97_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_pendingpromotion
    ADD CONSTRAINT registry_pendingprom_integration_id_3ace3cf8_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_pendingpromotion
    ADD CONSTRAINT registry_pendingprom_revision_id_9e07dea3_fk_registry_ FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_person_groups
    ADD CONSTRAINT registry_person_groups_group_id_40342505_fk_auth_group_id FOREIGN KEY (group_id) REFERENCES public.auth_group(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_person_groups
    ADD CONSTRAINT registry_person_groups_person_id_5c2262bb_fk_registry_person_id FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_person
    ADD CONSTRAINT registry_person_machine_owner_id_6cc52b0f_fk_registry_person_id FOREIGN KEY (machine_owner_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_person_user_permissions
    ADD CONSTRAINT registry_person_user_permission_id_5f07be69_fk_auth_perm FOREIGN KEY (permission_id) REFERENCES public.auth_permission(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_person_user_permissions
    ADD CONSTRAINT registry_person_user_person_id_d4b5ac74_fk_registry_ FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_processtotal
    ADD CONSTRAINT registry_processtota_integration_id_12866c98_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_recoverycode
    ADD CONSTRAINT registry_recoverycode_person_id_74270185_fk_registry_person_id FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_redriveattempt
    ADD CONSTRAINT registry_redriveatte_item_id_5bc352b1_fk_registry_ FOREIGN KEY (item_id) REFERENCES public.registry_redriveitem(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_redriveattempt
    ADD CONSTRAINT registry_redriveatte_letter_id_a132e4cd_fk_registry_ FOREIGN KEY (letter_id) REFERENCES public.registry_deadletter(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_redriveitem
    ADD CONSTRAINT registry_redriveitem_edit_id_f9b4bf03_fk_registry_ FOREIGN KEY (edit_id) REFERENCES public.registry_payloadedit(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_redriveitem
    ADD CONSTRAINT registry_redriveitem_job_id_1dac07a1_fk_registry_redrivejob_id FOREIGN KEY (job_id) REFERENCES public.registry_redrivejob(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_redriveitem
    ADD CONSTRAINT registry_redriveitem_letter_id_16568e3f_fk_registry_ FOREIGN KEY (letter_id) REFERENCES public.registry_deadletter(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_redrivejob
    ADD CONSTRAINT registry_redrivejob_approved_by_id_9e0d0064_fk_registry_ FOREIGN KEY (approved_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_redrivejob
    ADD CONSTRAINT registry_redrivejob_requested_by_id_df7caf11_fk_registry_ FOREIGN KEY (requested_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_redrivejob
    ADD CONSTRAINT registry_redrivejob_source_id_9e2b6353_fk_registry_ FOREIGN KEY (source_id) REFERENCES public.registry_deadlettersource(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_referenceentry
    ADD CONSTRAINT registry_referenceen_description_id_915f6bfa_fk_registry_ FOREIGN KEY (description_id) REFERENCES public.registry_description(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_release
    ADD CONSTRAINT registry_release_environment_id_e4610899_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_release
    ADD CONSTRAINT registry_release_integration_id_19157a94_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_release
    ADD CONSTRAINT registry_release_override_id_c6277e59_fk_registry_override_id FOREIGN KEY (override_id) REFERENCES public.registry_override(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_release
    ADD CONSTRAINT registry_release_released_by_id_fac2d630_fk_registry_person_id FOREIGN KEY (released_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_release
    ADD CONSTRAINT registry_release_revision_id_0d968803_fk_registry_revision_id FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_releasecounter
    ADD CONSTRAINT registry_releasecoun_environment_id_5f7379b4_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_releasedversion
    ADD CONSTRAINT registry_releasedver_environment_id_8a5798d8_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_releasedversion
    ADD CONSTRAINT registry_releasedver_integration_id_ca6a9cc4_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_releasedversion
    ADD CONSTRAINT registry_releasedver_revision_id_34277a98_fk_registry_ FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_reorganisation
    ADD CONSTRAINT registry_reorganisat_decided_by_id_833713e0_fk_registry_ FOREIGN KEY (decided_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_reorganisation
    ADD CONSTRAINT registry_reorganisat_requested_by_id_2076b2d2_fk_registry_ FOREIGN KEY (requested_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_review
    ADD CONSTRAINT registry_review_ended_by_id_0300b3c0_fk_registry_person_id FOREIGN KEY (ended_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_review
    ADD CONSTRAINT registry_review_integration_id_37d92e6e_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_review
    ADD CONSTRAINT registry_review_revision_id_049e10cc_fk_registry_revision_id FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_review
    ADD CONSTRAINT registry_review_submitted_by_id_5f050bef_fk_registry_person_id FOREIGN KEY (submitted_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_reviewcheck
    ADD CONSTRAINT registry_reviewcheck_review_id_1029836c_fk_registry_review_id FOREIGN KEY (review_id) REFERENCES public.registry_review(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_reviewedcalls
    ADD CONSTRAINT registry_reviewedcalls_review_id_07b6a37f_fk_registry_review_id FOREIGN KEY (review_id) REFERENCES public.registry_review(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_revision
    ADD CONSTRAINT registry_revision_based_on_id_d98f662d_fk_registry_revision_id FOREIGN KEY (based_on_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_revision
    ADD CONSTRAINT registry_revision_created_by_id_32be3138_fk_registry_person_id FOREIGN KEY (created_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_revision
    ADD CONSTRAINT registry_revision_integration_id_a183494e_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_rollout
    ADD CONSTRAINT registry_rollout_ended_by_id_3db1f19e_fk_registry_person_id FOREIGN KEY (ended_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_rollout
    ADD CONSTRAINT registry_rollout_environment_id_e48f1c32_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_rollout
    ADD CONSTRAINT registry_rollout_integration_id_2c48b258_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_rollout
    ADD CONSTRAINT registry_rollout_release_id_9c0ef77c_fk_registry_release_id FOREIGN KEY (release_id) REFERENCES public.registry_release(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_rollout
    ADD CONSTRAINT registry_rollout_revision_id_b0feada5_fk_registry_revision_id FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_rollout
    ADD CONSTRAINT registry_rollout_started_by_id_a559c6be_fk_registry_person_id FOREIGN KEY (started_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_rulereading
    ADD CONSTRAINT registry_rulereading_server_id_4d8e9cf0_fk_registry_ FOREIGN KEY (server_id) REFERENCES public.registry_telemetryserver(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_savedview
    ADD CONSTRAINT registry_savedview_owner_id_85ee849d_fk_registry_person_id FOREIGN KEY (owner_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_scenarioresult
    ADD CONSTRAINT registry_scenariores_person_id_3138ff82_fk_registry_ FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_scenarioresult
    ADD CONSTRAINT registry_scenariores_revision_id_418f393f_fk_registry_ FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_scenarioresult
    ADD CONSTRAINT registry_scenariores_system_id_386585fb_fk_registry_ FOREIGN KEY (system_id) REFERENCES public.registry_system(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_scheduledrelease
    ADD CONSTRAINT registry_scheduledre_ended_by_id_8d767759_fk_registry_ FOREIGN KEY (ended_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_scheduledrelease
    ADD CONSTRAINT registry_scheduledre_environment_id_6016830f_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_scheduledrelease
    ADD CONSTRAINT registry_scheduledre_integration_id_fca0e42a_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_scheduledrelease
    ADD CONSTRAINT registry_scheduledre_release_id_643349fa_fk_registry_ FOREIGN KEY (release_id) REFERENCES public.registry_release(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_scheduledrelease
    ADD CONSTRAINT registry_scheduledre_revision_id_2aaacf9e_fk_registry_ FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_scheduledrelease
    ADD CONSTRAINT registry_scheduledre_scheduled_by_id_64e17dc4_fk_registry_ FOREIGN KEY (scheduled_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_searchentry
    ADD CONSTRAINT registry_searchentry_integration_id_fc996631_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_sharedlimit
    ADD CONSTRAINT registry_sharedlimit_environment_id_5cdd4657_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_sharedlimit
    ADD CONSTRAINT registry_sharedlimit_integration_id_6554a540_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_sharedlimit
    ADD CONSTRAINT registry_sharedlimit_system_id_7cb57371_fk_registry_system_id FOREIGN KEY (system_id) REFERENCES public.registry_system(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_sheetchoices
    ADD CONSTRAINT registry_sheetchoices_person_id_2403d32d_fk_registry_person_id FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_shelveddescription
    ADD CONSTRAINT registry_shelveddesc_draft_id_f7ee2b18_fk_registry_ FOREIGN KEY (draft_id) REFERENCES public.registry_shelveddraft(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_shelveddraft
    ADD CONSTRAINT registry_shelveddraf_revision_id_4f454a7b_fk_registry_ FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_shelveddraft
    ADD CONSTRAINT registry_shelveddraf_shelved_by_id_6c58aeda_fk_registry_ FOREIGN KEY (shelved_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_signin
    ADD CONSTRAINT registry_signin_person_id_ad369ff9_fk_registry_person_id FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_signoff
    ADD CONSTRAINT registry_signoff_authority_id_8eec7b9a_fk_registry_person_id FOREIGN KEY (authority_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_signoff
    ADD CONSTRAINT registry_signoff_carried_from_id_94a98696_fk_registry_ FOREIGN KEY (carried_from_id) REFERENCES public.registry_signoff(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_signoff
    ADD CONSTRAINT registry_signoff_person_id_408bbc50_fk_registry_person_id FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_signoff
    ADD CONSTRAINT registry_signoff_review_id_0074d786_fk_registry_review_id FOREIGN KEY (review_id) REFERENCES public.registry_review(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_sourcedestination
    ADD CONSTRAINT registry_sourcedesti_confirmed_by_id_19f104c5_fk_registry_ FOREIGN KEY (confirmed_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_sourcedestination
    ADD CONSTRAINT registry_sourcedesti_proposed_by_id_200fa2b1_fk_registry_ FOREIGN KEY (proposed_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_sourcedestination
    ADD CONSTRAINT registry_sourcedesti_source_id_5c917077_fk_registry_ FOREIGN KEY (source_id) REFERENCES public.registry_deadlettersource(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_storedcondition
    ADD CONSTRAINT registry_storedcondi_environment_id_41800015_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_storedcondition
    ADD CONSTRAINT registry_storedcondi_integration_id_4053e2b9_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_surveyfinding
    ADD CONSTRAINT registry_surveyfindi_integration_id_e73ac8a8_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_surveyfinding
    ADD CONSTRAINT registry_surveyfinding_survey_id_394547cb_fk_registry_survey_id FOREIGN KEY (survey_id) REFERENCES public.registry_survey(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_syntheticcheck
    ADD CONSTRAINT registry_syntheticch_environment_id_4a479d0d_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_syntheticcheck
    ADD CONSTRAINT registry_syntheticch_integration_id_2a9b5404_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_syntheticcheck
    ADD CONSTRAINT registry_syntheticch_started_by_id_4f35944a_fk_registry_ FOREIGN KEY (started_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_syntheticcheckoutage
    ADD CONSTRAINT registry_syntheticch_synthetic_check_id_29fde35e_fk_registry_ FOREIGN KEY (synthetic_check_id) REFERENCES public.registry_syntheticcheck(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_syntheticcheckhour
    ADD CONSTRAINT registry_syntheticch_synthetic_check_id_384f8b35_fk_registry_ FOREIGN KEY (synthetic_check_id) REFERENCES public.registry_syntheticcheck(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_system
    ADD CONSTRAINT registry_system_team_id_bc0e77f4_fk_registry_team_id FOREIGN KEY (team_id) REFERENCES public.registry_team(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_tagging
    ADD CONSTRAINT registry_tagging_integration_id_929a855a_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_tagging
    ADD CONSTRAINT registry_tagging_tag_id_e667936d_fk_registry_tag_id FOREIGN KEY (tag_id) REFERENCES public.registry_tag(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_telemetryserver
    ADD CONSTRAINT registry_telemetryse_environment_id_882a6650_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_thread
    ADD CONSTRAINT registry_thread_opened_by_id_1abb05e8_fk_registry_person_id FOREIGN KEY (opened_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_thread
    ADD CONSTRAINT registry_thread_resolved_by_id_1163dacd_fk_registry_person_id FOREIGN KEY (resolved_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_thread
    ADD CONSTRAINT registry_thread_review_id_57248daa_fk_registry_review_id FOREIGN KEY (review_id) REFERENCES public.registry_review(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_thread
    ADD CONSTRAINT registry_thread_revision_id_87690e0a_fk_registry_revision_id FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_token
    ADD CONSTRAINT registry_token_created_by_id_51f0f2dc_fk_registry_person_id FOREIGN KEY (created_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_token
    ADD CONSTRAINT registry_token_environment_id_2d35ac47_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_token
    ADD CONSTRAINT registry_token_person_id_92eaa27a_fk_registry_person_id FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_token
    ADD CONSTRAINT registry_token_system_id_8aa0bf6d_fk_registry_system_id FOREIGN KEY (system_id) REFERENCES public.registry_system(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_trafficday
    ADD CONSTRAINT registry_trafficday_environment_id_061506ae_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_trafficday
    ADD CONSTRAINT registry_trafficday_integration_id_f612ac1e_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_trafficminute
    ADD CONSTRAINT registry_trafficminu_environment_id_70024e2f_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_trafficminute
    ADD CONSTRAINT registry_trafficminu_integration_id_c77b4ac8_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_trafficsnapshot
    ADD CONSTRAINT registry_trafficsnap_total_id_b8036e60_fk_registry_ FOREIGN KEY (total_id) REFERENCES public.registry_traffictotal(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_traffictotal
    ADD CONSTRAINT registry_traffictota_environment_id_2dc959f3_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_traffictotal
    ADD CONSTRAINT registry_traffictota_integration_id_8d912387_fk_registry_ FOREIGN KEY (integration_id) REFERENCES public.registry_integration(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_unservedday
    ADD CONSTRAINT registry_unservedday_environment_id_aaf9a239_fk_registry_ FOREIGN KEY (environment_id) REFERENCES public.registry_environment(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_unservedday
    ADD CONSTRAINT registry_unservedday_system_id_8c040ad0_fk_registry_system_id FOREIGN KEY (system_id) REFERENCES public.registry_system(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_upload
    ADD CONSTRAINT registry_upload_person_id_7ec949c6_fk_registry_person_id FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_viewedsection
    ADD CONSTRAINT registry_viewedsecti_revision_id_bb9c06d2_fk_registry_ FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_viewedsection
    ADD CONSTRAINT registry_viewedsection_person_id_1d8584f4_fk_registry_person_id FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_visit
    ADD CONSTRAINT registry_visit_person_id_6f12842e_fk_registry_person_id FOREIGN KEY (person_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_visit
    ADD CONSTRAINT registry_visit_review_id_58473da9_fk_registry_review_id FOREIGN KEY (review_id) REFERENCES public.registry_review(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_visit
    ADD CONSTRAINT registry_visit_revision_id_c68223cf_fk_registry_revision_id FOREIGN KEY (revision_id) REFERENCES public.registry_revision(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_webhook
    ADD CONSTRAINT registry_webhook_created_by_id_a89d47db_fk_registry_person_id FOREIGN KEY (created_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_withholding
    ADD CONSTRAINT registry_withholding_by_id_569576d0_fk_registry_person_id FOREIGN KEY (by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_withholding
    ADD CONSTRAINT registry_withholding_reversed_by_id_d2e9ea77_fk_registry_ FOREIGN KEY (reversed_by_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.registry_release
    ADD CONSTRAINT release_revision_is_of_integration FOREIGN KEY (revision_id, integration_id) REFERENCES public.registry_revision(id, integration_id);

ALTER TABLE ONLY public.registry_review
    ADD CONSTRAINT review_revision_is_of_integration FOREIGN KEY (revision_id, integration_id) REFERENCES public.registry_revision(id, integration_id);

ALTER TABLE ONLY public.registry_scheduledrelease
    ADD CONSTRAINT scheduled_revision_is_of_integration FOREIGN KEY (revision_id, integration_id) REFERENCES public.registry_revision(id, integration_id);

ALTER TABLE ONLY public.socialaccount_socialtoken
    ADD CONSTRAINT socialaccount_social_account_id_951f210e_fk_socialacc FOREIGN KEY (account_id) REFERENCES public.socialaccount_socialaccount(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.socialaccount_socialtoken
    ADD CONSTRAINT socialaccount_social_app_id_636a42d7_fk_socialacc FOREIGN KEY (app_id) REFERENCES public.socialaccount_socialapp(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.socialaccount_socialaccount
    ADD CONSTRAINT socialaccount_social_user_id_8146e70c_fk_registry_ FOREIGN KEY (user_id) REFERENCES public.registry_person(id) DEFERRABLE INITIALLY DEFERRED;

SET LOCAL check_function_bodies = true;
INSERT INTO public.registry_tokenchanges VALUES (0, true);
