import type { AbortOptions } from '@mycelium/interface'
import type * as z from 'zod'

/** Whom a command is for. Who may use the admin socket may do all of them: equal to root here. */
export type Authority = 'read' | 'operate' | 'admin'

/** Whether a running daemon is needed, must not run, or does not matter. */
export type Where = 'daemon' | 'offline' | 'either'

/** One thing that a node can be asked to do, by the command line and over HTTP alike. */
export interface CommandSpec {
  readonly summary: string
  readonly authority: Authority
  readonly where: Where
  /** The audit log has each call, without its input. @default false */
  readonly isAudited?: boolean
  /**
   * Fields of its input that the audit log has too. All else may be secret, so of a failure the log
   * has only the code.
   */
  readonly auditedFields?: readonly string[]
  /** Its handler gets a {@link Conversation}; callers use `converse`. @default false */
  readonly isStreamed?: boolean
  /** How long the daemon may take for its answer. @default 15_000 */
  readonly silenceMs?: number
  /** What the command line names after "waiting for" when the answer takes more than 2 s. */
  readonly waitsFor?: string
  /** Every command line imports both: inside `z.lazy` a schema costs nothing until it is used. */
  readonly input: z.ZodObject | z.ZodLazy<z.ZodObject>
  readonly output: z.ZodType
}

/** By name, as `kv.get`. */
export type CommandSpecs = Readonly<Record<string, CommandSpec>>

/** What goes into a command, with its defaults filled in. */
export type InputOf<Spec extends CommandSpec> = z.output<Spec['input']>
/** What a caller may leave out, left out. */
export type OptionsOf<Spec extends CommandSpec> = z.input<Spec['input']>
export type ResultOf<Spec extends CommandSpec> = z.output<Spec['output']>

/** Messages while a command runs: each a `Uint8Array`, or what JSON holds. */
export interface Conversation {
  /** Resolves when there is room for the next. */
  send(message: object): Promise<void>
  /** One call at a time. Rejects when the other side has gone. */
  receive(): Promise<unknown>
}

/** `signal` aborts when whoever asked has gone. */
export interface HandlerOptions extends AbortOptions {
  readonly conversation?: Conversation
}

export type Handler<Spec extends CommandSpec = CommandSpec> = (
  input: InputOf<Spec>,
  options: Spec extends { readonly isStreamed: true } ? Required<HandlerOptions> : AbortOptions,
) => Promise<ResultOf<Spec>> | ResultOf<Spec>

/** One for each command that may be carried out `Here`. */
export type Handlers<Specs extends CommandSpecs, Here extends 'daemon' | 'offline' = 'daemon'> = {
  readonly [
    Name in keyof Specs as Specs[Name]['where'] extends Exclude<Where, Here | 'either'>
      ? never
      : Name
  ]: Handler<Specs[Name]>
}
