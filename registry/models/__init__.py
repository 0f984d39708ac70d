"""The database models, with one module per subject."""

from .accounts.access import AccessPolicy
from .accounts.people import Membership, Person, Team, filter_acting, filter_by_permission
from .accounts.sign_in import AuthenticatorApp, FormerIdentity, Passkey, ProviderAnswer, RecoveryCode, SignIn
from .audit import ChainCheckpoint, ChainHead, Event
from .authoring.attachments import AttachedFile
from .authoring.descriptions import Description, FollowedSource, ReferenceEntry
from .authoring.draft_edits import DraftEdit
from .authoring.drafts_aside import DescriptionAside, DraftAside
from .authoring.house_rules import HouseRule
from .authoring.index import IndexedContract, IndexedEvent, IndexedFinding, IndexedParty, IndexedSystem, IndexedTopic
from .authoring.integrations import ME, NOBODY, Integration
from .authoring.lists import ListPreference, SavedView
from .authoring.revisions import Contribution, Revision
from .authoring.search import SearchEntry, SearchWord
from .authoring.surveys import Survey, SurveyFinding
from .authoring.tags import Tag, Tagging
from .authoring.uploads import Upload
from .catalog import Environment, System
from .change_sets import AnnouncedDeprecation, ChangeSet, ChangeSetEntry, ChangeSetRun, ChangeSetStep
from .configuration_bases import ConfigurationBase
from .custom_fields import CustomField
from .dead_letters.brokers import Broker, MessageSchema
from .dead_letters.consumer_lags import ConsumerLag
from .dead_letters.letter_searches import LetterSearch
from .dead_letters.letters import (
    DeadLetter,
    DeadLetterGroup,
    GroupHour,
    LedgerReading,
    LetterMove,
    LetterNote,
    LetterWords,
    Payload,
    PayloadEdit,
)
from .dead_letters.marks import DatabaseMark
from .dead_letters.reasons import LetterReason
from .dead_letters.redrives import RedriveAttempt, RedriveItem, RedriveJob
from .dead_letters.sources import DeadLetterSource, DepthReading, SourceDestination
from .file_deliveries import FileDelivery, FileExcuse, FileFeed, FileRun
from .importing import ImportRun, SheetChoices
from .live_periods import LivePeriod
from .monitoring.alerting import AlertingToken, Alertmanager, AlertTest, LoadedRoutes, LoadedRules, RuleReading
from .monitoring.alerts import Alert
from .monitoring.conditions import Judgement, StoredCondition
from .monitoring.disruptions import Disruption, DisruptionWatch
from .monitoring.health import ObservedReading
from .monitoring.health_points import HealthPoint
from .monitoring.messages import MessageHour
from .monitoring.observations import Measurement, Observation
from .monitoring.scenarios import FailedTest, ScenarioResult
from .monitoring.synthetic_checks import SyntheticCheck, SyntheticCheckHour, SyntheticCheckOutage
from .monitoring.telemetry import LeftOutCalls, NameRule, ObservedDay, ObservedPair, ObservedTopic, TelemetryServer
from .monitoring.traffic import (
    ProcessTotal,
    ReviewedCalls,
    TrafficDay,
    TrafficMinute,
    TrafficSnapshot,
    TrafficTotal,
    UnservedDay,
    UnservedTotal,
)
from .monitoring.version_calls import CallResult, VersionMinute
from .notifications.notices import Delivery, DeliveryAttempt, InboxWatch, Notice, Nudge, Webhook
from .notifications.outbox import OutboxMessage
from .pages import Page, count_capped, paginate, paginate_search, paginate_values
from .releases.instances import Instance, InstanceReport, SharedLimit
from .releases.overrides import Override
from .releases.promotions import PendingPromotion
from .releases.releases import Release, ReleaseCounter, ReleasedVersion
from .releases.rollouts import Rollout
from .releases.schedules import ScheduledRelease
from .reorganising import Handover, Reorganisation
from .review.approval import ApprovalRule, Delegation
from .review.obstacles import ReviewCheck
from .review.readers import LooksGood, Reader
from .review.reviews import ALL_FIVE, FIVE_ROLES, MEANINGS, ROLE_SECTIONS, SIDES, TEAM_ROLES, Review, Role, SignOff
from .review.threads import Comment, CommentVersion, PendingComment, Thread, ViewedSection, Visit
from .review.versions import Version, find_version, to_version
from .set_up import Organisation, ReviewMode
from .tokens import Token
from .withholding import Withholding
