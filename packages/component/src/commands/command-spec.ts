import type { AbortOptions } from '@mycelium/interface'
import type * as z from 'zod'
import type { AccessRule } from '../core/access-rule.ts'
import type { ActorOptions } from './remote-caller.ts'

/** The privilege that a command needs. Access to the admin socket grants all of them, like root. */
export type Authority = 'read' | 'operate' | 'admin'

/** Where a command runs: in the daemon, only while no daemon is running, or either way. */
export type Where = 'daemon' | 'offline' | 'either'

/** A command of a node. The same specification serves the command line and HTTP. */
export interface CommandSpec {
  readonly summary: string
  readonly authority: Authority
  readonly where: Where
  /**
   * Who may run it from the network. Only the rules of built-in commands count.
   * @default nobody: it works on the local socket only
   */
  readonly access?: AccessRule
  /**
   * Whether the audit log records each call, without its input.
   * @default false
   */
  readonly isAudited?: boolean
  /**
   * The input fields that the audit log also records. Everything else may be secret, so a failure
   * is logged only by its code. Every built-in command that is audited declares them.
   */
  readonly auditedFields?: readonly string[]
  /** Further audited fields, which are URLs. They are recorded without a login and a query. */
  readonly auditedUrls?: readonly string[]
  /**
   * If true, the handler gets a {@link Conversation} and callers use `converse`.
   * @default false
   */
  readonly isStreamed?: boolean
  /**
   * How long the daemon may take to respond, in ms.
   * @default 15_000
   */
  readonly silenceMs?: number
  /** What the command line names after "waiting for" when the answer takes more than 2 s. */
  readonly waitsFor?: string
  /**
   * The input schema. Every CLI run imports both schemas; in `z.lazy` they cost nothing until used.
   */
  readonly input: z.ZodObject | z.ZodLazy<z.ZodObject>
  readonly output: z.ZodType
}

/** Command specifications by name, such as `kv.get`. */
export type CommandSpecs = Readonly<Record<string, CommandSpec>>

/** A command's input, with defaults filled in. */
export type InputOf<Spec extends CommandSpec> = z.output<Spec['input']>
/** A command's input as a caller gives it, where fields with defaults are optional. */
export type OptionsOf<Spec extends CommandSpec> = z.input<Spec['input']>
export type ResultOf<Spec extends CommandSpec> = z.output<Spec['output']>

/** The message stream of a running command. A message is a `Uint8Array` or a JSON value. */
export interface Conversation {
  /** Sends a message, and resolves when there is room for the next. */
  send(message: object): Promise<void>
  /** Receives the next message. Call it once at a time. Rejects when the peer has disconnected. */
  receive(): Promise<unknown>
}

/** A handler's options. `signal` aborts when the caller disconnects. */
export interface HandlerOptions extends AbortOptions {
  readonly conversation?: Conversation
}

export type Handler<Spec extends CommandSpec = CommandSpec> = (
  input: InputOf<Spec>,
  options: (Spec extends { readonly isStreamed: true } ? Required<HandlerOptions> : AbortOptions) &
    ActorOptions,
) => Promise<ResultOf<Spec>> | ResultOf<Spec>

/** One handler for each command that can run in the mode `Here`. */
export type Handlers<Specs extends CommandSpecs, Here extends 'daemon' | 'offline' = 'daemon'> = {
  readonly [
    Name in keyof Specs as Specs[Name]['where'] extends Exclude<Where, Here | 'either'>
      ? never
      : Name
  ]: Handler<Specs[Name]>
}
