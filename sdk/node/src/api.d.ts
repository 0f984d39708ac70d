/** The public interface. `npm test` checks the source against it. */

export const VERSION: string;

/** In "signed", a blank setting means the client's own behaviour. "off" ignores all settings. */
export type Mode = "signed" | "off";

export interface RegistryOptions {
  /** Defaults to the variable REGISTRY_MODE, or "signed". REGISTRY_MODE=off always wins, and needs no URL or token. */
  mode?: Mode;
  url: string;
  /** A service token. A file is read before each request; a function is called again when its token is refused. */
  token: TokenSource;
  /** A folder for the last good settings. */
  cacheDir?: string;
  /** A folder with files to start from, written by the `pull` command. */
  bootstrapDir?: string;
  /** Settings by integration, in the format of a release, for when there are no others. */
  defaults?: Record<string, object>;
  /** The only keys to trust, in hexadecimal by ID. By default, the registry is asked for its keys. */
  publicKeys?: Record<string, string>;
  /** The name of this process in the registry. */
  instance?: string;
  /** Set to false to send no reports. */
  report?: boolean;
  /** An undici dispatcher, for a proxy, a private CA or a client certificate. */
  dispatcher?: object;
  /** Defaults to `console`. */
  logger?: Logger;
}

export type TokenSource = string | { file: string } | (() => string | Promise<string>);

export interface Logger {
  warn(message: string): void;
}

/** A connection to a registry, with the token of one system in one environment. */
export class Registry {
  constructor(options: RegistryOptions | (Partial<RegistryOptions> & { mode: Mode }));
  readonly instance: string;
  /** Resolves as soon as the integration has settings, or after `waitMs` (2,000) without them. */
  integration(name: string, options?: { waitMs?: number }): Promise<Integration>;
  /** Returns the integration at once, for modules without top-level `await`. Its first calls wait for the settings. */
  follow(name: string): Integration;
  /** Sends a last report within two seconds, and lets the process exit. Clients keep the current settings. */
  close(): Promise<void>;
}

/** A registry for tests, without network access. */
export class OfflineRegistry {
  constructor(settings: Record<string, object>, options?: { mode?: Mode });
  readonly instance: string;
  integration(name: string): Promise<Integration>;
  follow(name: string): Integration;
  /** Replaces the settings, like a new release. */
  change(name: string, settings: object): void;
  close(): Promise<void>;
}

export interface Integration {
  readonly name: string;
  /** The current settings. Throws NoSettingsError if there are none. */
  readonly settings: Settings;
  /** Why the last request to the registry failed. */
  readonly problem: string | undefined;
  /** Why the newest release was refused. */
  readonly refused: string | undefined;
  /** Returns a fetch for a contract. All of them share the contract's circuit breaker and rate limits. */
  http(contract: string, options?: HttpOptions): LiveFetch;
  /** Returns a stand-in for axios itself, with its global defaults and interceptors. */
  axios<Static extends { create(): unknown }>(axios: Static, contract: string, options: AxiosOptions & { global: true }): Static;
  /** Returns an instance of axios 1.12 or later whose own adapter sends each attempt. */
  axios<Instance>(axios: { create(): Instance }, contract: string, options?: AxiosOptions): Instance;
  topic(name: string): Topic;
  /** Returns the consumer of a group. Name all topics that the group reads. It needs no settings. */
  consumer(group: string, topics: readonly (string | Subscription)[], options?: ConsumerOptions): Consumer;
  breakerState(contract: string): BreakerState;
  counters(contract: string): Counters;
  /** Calls the listener after each change. Returns a function that removes it. */
  onChange(listener: Listener): () => void;
}

export type Listener = (previous: Settings | undefined, current: Settings) => unknown;
export type BreakerState = "closed" | "open" | "half_open" | "forced_open" | "forced_closed";
/** Totals since the process started. `calls` and `failures` count each call once, with the outcome that it had. */
export type Counters = Record<
  "calls" | "failures" | "attempts" | "failedAttempts" | "retries" | "rejected" | "timeouts",
  number
>;

export interface AxiosOptions extends HttpOptions {
  /** What you would pass to `axios.create`. */
  config?: object;
  /** Share the defaults and interceptors of axios itself, instead of creating an instance. */
  global?: boolean;
}

export interface HttpOptions {
  /** Replaces the endpoint in the settings. */
  baseUrl?: string;
  /** Returns a bearer token for the endpoint's origin. Called at first, and again when the token is refused. */
  credentials?: () => string | Promise<string>;
  /** An undici dispatcher, for a proxy, a private CA or a client certificate. */
  dispatcher?: object;
  /** The function to wrap, such as that of node-fetch or undici. Defaults to the global fetch. */
  fetch?: (url: string, init: any) => Promise<{ status: number }>;
}

export type LiveFetch = (input: string | URL | Request, init?: RequestInit) => Promise<LiveResponse>;
export type LiveResponse = Response & { readonly verdict: Verdict };

export interface Verdict {
  attempts: number;
  /** The action and the code in the error table. */
  action?: string;
  code?: string;
  /** What prevented another attempt. */
  stoppedBy?: "retries" | "budget" | "time" | "circuit" | "limit" | "unsafe";
  /**
   * Present if the action is `skip_as_duplicate`, but an earlier attempt got no answer. That attempt may still run or
   * have failed. A response of axios has this property itself.
   */
  isOutcomeUnknown?: boolean;
}

export interface Settings {
  readonly integration: string;
  readonly environment: string;
  /** 0 for defaults. */
  readonly release: number;
  readonly epoch: number;
  readonly revision: string;
  readonly contentHash: string;
  readonly contracts: ReadonlyMap<string, Contract>;
  readonly topics: ReadonlyMap<string, Topic>;
  readonly tracing: Readonly<{ requestId: boolean; traceparent: boolean; samplingPercent: number }>;
}

export type Contract = Readonly<{
  name: string;
  endpoint?: string;
  idempotent?: boolean;
  idempotencyHeader?: string;
  retry: Retry;
  breaker?: Breaker;
  limits: readonly Limit[];
  timeouts: Readonly<{ connectMs: number; readMs: number; totalMs: number }>;
  errors: readonly ErrorRow[];
  retryBudget?: RetryBudget;
  maxConcurrentCalls?: number;
  operations?: readonly Operation[];
  /** Those that end like one of `operations`, but have the contract's settings. */
  otherOperations?: readonly Pick<Operation, "method" | "pattern">[];
  /** The operation whose settings were applied for a call. */
  operation?: Operation;
  /** Absent unless the protocol is GraphQL. */
  graphqlOperations?: readonly GraphqlOperation[];
  /** Whether not even an idempotency key lets a mutation be repeated. */
  retriesOnlyQueries?: boolean;
  /** The codes of GraphQL errors that are signed as the caller's mistake. */
  callerErrorCodes?: readonly string[];
  /** The values of a WebSocket or an AMQP connection, which the service's own code applies. */
  connection?: Readonly<Record<string, unknown>>;
}>;

/** A GraphQL operation with settings of its own. It is found by its name, or by its single root field. */
export type GraphqlOperation = Readonly<{
  type?: string;
  operationName?: string;
  rootField?: string;
  settings: Operation;
}>;

export type Timeouts = Contract["timeouts"];
export type RetryBudget = Readonly<{ sharePercent: number; minimumRetries: number }>;

export type Operation = Readonly<{
  name?: string;
  method?: string;
  /** Matches the path below the endpoint. */
  pattern: RegExp;
  idempotent?: boolean;
  retry: Retry;
  timeouts: Timeouts;
}>;

export type Retry = Readonly<{
  maxRetries: number;
  delaysMs: readonly number[];
  jitter: string;
  onStatuses: readonly number[];
  onNetworkErrors: boolean;
  attemptTimeoutMs?: number;
}>;

export type Breaker = Readonly<{
  /** 0 if only consecutive failures or slow calls open it. */
  failurePercent: number;
  windowSeconds: number;
  minimumCalls: number;
  openSeconds: number;
  halfOpenCalls: number;
  forced?: string;
  consecutiveFailures?: number;
  slowCallThresholdMs?: number;
  slowCallsPercent?: number;
}>;

export type Limit = Readonly<{
  name: string;
  calls: number;
  seconds: number;
  action: string;
  isShared?: boolean;
  /** Where a shared daily quota starts again at midnight. */
  timeZone?: string;
}>;
export type ErrorRow = Readonly<{ status: string; code?: string; action?: string }>;

export type Topic = Readonly<{
  name: string;
  broker?: string;
  key?: string;
  deadLetter?: string;
  ordering?: string;
  deduplicationWindowMs?: number;
  /** Absent if no tries are signed. */
  retry?: TopicRetry;
}>;

export type TopicRetry = Pick<Retry, "maxRetries" | "delaysMs" | "jitter">;

export class NoSettingsError extends Error {}
export class TimeoutError extends Error {}

export class CircuitOpenError extends Error {
  constructor(contract: string, retryInMs: number | undefined);
  readonly contract: string;
  /** Undefined if an override holds the breaker open. */
  readonly retryInMs: number | undefined;
}

export class LimitReachedError extends Error {
  constructor(contract: string, limit: string, retryInMs: number);
  readonly contract: string;
  readonly limit: string;
  readonly retryInMs: number;
}

export interface TraceContext {
  requestId?: string;
  traceparent?: string;
  tracestate?: string;
}

/** Passes the tracing headers of an incoming request on to all calls that `work` makes. */
export function withTracing<T>(context: TraceContext, work: () => T): T;

/** A connected client of the `pg` package, on its own or from a pool. */
export interface PgClient {
  query(text: string, values?: unknown[]): Promise<{ command: string; rowCount: number | null; rows: any[] }>;
  escapeIdentifier(name: string): string;
  on(event: "error", listener: () => void): unknown;
  off(event: "error", listener: () => void): unknown;
}

export interface PgPool<Client extends PgClient = PgClient> {
  readonly totalCount: number;
  connect(): Promise<Client & { release(destroy?: boolean): void }>;
}

export interface MessageOptions {
  topic: string;
  /** Bytes, text, or what your library has parsed. Null for a tombstone. */
  body: unknown;
  headers?: Record<string, any> | null;
  /**
   * Where the event's ID is. A path has dots between its names. Without it, a CloudEvent has its own ID, and other
   * messages are read as "message_id". For a plain body with a field `id`, `receive` then throws.
   */
  idFrom?: "cloudevents" | "message_id" | `header:${string}` | `body:${string}`;
  /** Keeps strict order even while no settings say so. */
  isOrdered?: boolean;
  messageId?: unknown;
  /** Replaces the event's own source. */
  source?: string;
  /** Only for RabbitMQ. A failing message then waits in a queue of its own. */
  queue?: string;
  routingKey?: string;
  key?: Buffer | string | null;
  partition?: number;
  /** With an offset, "message_id" falls back to the header of that name, and then to the record's position. */
  offset?: bigint | number | string;
  /** A date, or milliseconds since 1970. */
  timestamp?: Date | bigint | number | string;
}

/** One delivery. It remembers its tries, so pass the same object when you ask again. */
export class Message {
  constructor(options: MessageOptions);
  readonly topic: string;
  readonly body: unknown;
  readonly headers: Record<string, any>;
  /** This and the next three are absent where the broker has none. */
  readonly key: Buffer | undefined;
  readonly partition: number | undefined;
  readonly offset: bigint | undefined;
  readonly timestamp: Date | undefined;
  /** Whether it is a record without a body, which deletes its key. */
  readonly isTombstone: boolean;
  /** Returns the parsed body, or throws an UnprocessableError. */
  json(): any;
}

/** Throw it in a handler of `receive` if the message will never work. It skips the remaining tries. */
export class UnprocessableError extends Error {}

/** Throw it in a handler during an outage. The message waits, and uses no try. */
export class TryLater extends Error {}

/** `headers` are all headers for a copy of the message, including its own. */
export type Answer =
  | { action: "acknowledge"; reason: "done" | "duplicate" | "skipped" }
  | {
      /** Ask again after the delay. */
      action: "wait";
      reason: "retry" | "database_unavailable" | "try_later";
      delayMs: number;
      /** Later messages must wait too, for strict order or because of an outage. */
      holdsOthers: boolean;
      headers: Record<string, any>;
      error: unknown;
    }
  | {
      /** Acknowledge the message once the broker has confirmed its copy. */
      action: "publish";
      reason: "retry" | "database_unavailable" | "try_later" | "dead_letter";
      destination: string;
      /** On RabbitMQ: first declare the destination as a durable queue with these. */
      queueArguments?: Record<string, string | number>;
      /** On RabbitMQ: the copy's property of that name, in milliseconds. */
      expiration?: string;
      headers: Record<string, any>;
      error: unknown;
    };

export interface ConsumerOptions {
  /** The default is `processed_events`. */
  table?: string;
  /** Lets `runKafka` start without offsets, although the table only has IDs of other groups. */
  isNewGroup?: boolean;
}

/** How a loop reads a topic. */
export interface Subscription extends Pick<MessageOptions, "topic" | "idFrom" | "isOrdered"> {
  /** The group's own queue on RabbitMQ. The default is the topic. */
  queue?: string;
}

/** A pool of the `pg` package. */
export interface LoopPool<Client extends PgClient = PgClient> extends PgPool<Client> {
  on(event: "error", listener: (error: Error) => void): unknown;
  off(event: "error", listener: (error: Error) => void): unknown;
}

/** Its work commits together with the event's ID. It must use this client, and neither commit nor roll back. */
export type LoopHandler<Client extends PgClient = PgClient> = (client: Client, message: Message) => unknown;

/** Runs handlers as the record says. Only its loops sleep, acknowledge, publish and forget by themselves. */
export interface Consumer {
  /** The statement that creates the table. */
  readonly schema: string;
  /**
   * Reads the queues until `stop()`. `connect` opens a new connection of the `amqplib` package each time, which the
   * loop closes. It only rejects for wrong arguments.
   */
  runRabbitMQ<Client extends PgClient = PgClient>(
    connect: () => PromiseLike<{ createConfirmChannel(): unknown }>,
    pool: LoopPool<Client>,
    handler: LoopHandler<Client>,
  ): Promise<void>;
  /**
   * Reads the topics until `stop()`. `kafka` is the module of the `@platformatic/kafka` package, and the options are
   * those of its consumer and producer. It only rejects for wrong arguments, or for a group that may have been renamed.
   */
  runKafka<Client extends PgClient = PgClient>(
    kafka: { Consumer: unknown; Producer: unknown },
    options: { bootstrapBrokers: readonly unknown[]; [option: string]: unknown },
    pool: LoopPool<Client>,
    handler: LoopHandler<Client>,
  ): Promise<void>;
  /** Ends this consumer's loops for good. Their promises resolve once the running handlers are settled. */
  stop(): void;
  /**
   * Claims the event's ID and runs the handler in one new transaction, and says what to do with the message. The handler
   * must use the client that it gets, and neither commit nor roll back. Only a mistake in the program is thrown. Keep
   * the message then, and also if publishing fails, and ask again later.
   */
  receive<Client extends PgClient = PgClient>(
    database: PgPool<Client> | Client,
    message: Message,
    handler: (client: Client) => unknown,
  ): Promise<Answer>;
  /** Deletes the IDs that are older than the group's longest window in any process, or none while one is unknown. */
  forget(database: PgPool | PgClient): Promise<number>;
}
