import type { AuditEntry, AuditSink } from '@mycelium/identity'
import { messageOf } from '@mycelium/interface/errors'
import { unlessAborted } from '@mycelium/interface/system'
import type { Conversation, HandlerOptions } from '../commands/command-spec.ts'
import type { CommandTracer, TracedCommand } from '../services/command-tracer.ts'
import type { Component } from '../contract/component.ts'
import type { AccessRule } from '../core/access-rule.ts'
import { auditedUrl } from '../core/audited-url.ts'
import type { NodeNames } from '../core/node-names.ts'
import { codeOf, ForbiddenError, UsageError } from '../errors.ts'
import type { Actor, ActorOptions, Admission, RemoteCaller } from '../commands/remote-caller.ts'
import type { NodeCommand, OwnedCommand } from './checked-command.ts'
import type { EventFeed } from './event-feed.ts'
import { namedResult } from './named-result.ts'
import type { RefusalAudit } from '../toolkit/refusal-audit.ts'

/** The commands of a node, and where their calls are recorded. */
export interface Dispatcher {
  readonly audit: AuditSink
  readonly refusals: RefusalAudit
  /** @throws {UsageError} if the command does not exist */
  command(name: string): OwnedCommand
  /** Returns who may run a command from the network. Without a rule, nobody may. */
  ruleOf(name: string): AccessRule | undefined
  /** Calls the handler of a command. */
  call(owner: Component, command: NodeCommand, options: HandlerOptions): Promise<unknown>
  readonly history?: EventFeed | undefined
  readonly tracer?: CommandTracer | undefined
  /** Returns the names of the nodes, which are added to results. */
  readonly names?: (() => NodeNames) | undefined
}

export interface ExecuteOptions extends HandlerOptions, ActorOptions {
  /** A caller from the network. Without one, the command has the node's rights. */
  readonly caller?: RemoteCaller | undefined
  /** Set if a user has sent the command. Otherwise it is a step of a component's work. */
  readonly request?: TracedCommand['request']
}

type Detail = Readonly<Record<string, string>>

/** The name under which refusals on the local socket are summed. No person or key can have it. */
const LOCAL_CALLER = '(local)'

const isForbidden = (error: unknown): boolean => codeOf(error) === ForbiddenError.kind.code

function entryOf(name: string, detail: Detail): AuditEntry {
  const event = `command:${name.replaceAll('.', '-')}`
  return { event, ...(Object.keys(detail).length > 0 && { detail }) }
}

/**
 * Authorizes, executes and audits a command. All commands go through this function. Rejects with
 * `ERR_NODE_FORBIDDEN`, which is audited for any command, or the handler's error. `signal` only
 * aborts work that benefits nobody but the caller, such as remote work and measurements.
 */
export async function execute(
  dispatcher: Dispatcher,
  command: NodeCommand,
  { caller, ...options }: ExecuteOptions = {},
): Promise<unknown> {
  const admission = caller && (await admit(dispatcher, command, caller))
  try {
    return await (admission
      ? runAdmitted(dispatcher, command, admission, options)
      : runAudited(dispatcher, command, options))
  } catch (error) {
    if (!isForbidden(error)) throw error
    const detail = detailOf(dispatcher, command, admission?.actor ?? options.actor)
    return refuse(dispatcher, { name: command.name, caller, detail }, error)
  } finally {
    admission?.[Symbol.dispose]()
  }
}

async function admit(
  dispatcher: Dispatcher,
  command: NodeCommand,
  caller: RemoteCaller,
): Promise<Admission> {
  const { name, input } = command
  const rule = screen(dispatcher, name, caller)
  return await caller
    .admit(rule, input)
    .catch((error: unknown) =>
      refuse(dispatcher, { name, caller, detail: detailOf(dispatcher, command) }, error),
    )
}

async function runAdmitted(
  dispatcher: Dispatcher,
  command: NodeCommand,
  admission: Admission,
  options: Omit<ExecuteOptions, 'caller'>,
): Promise<unknown> {
  const { actor, revoked } = admission
  const signal = AbortSignal.any([revoked, ...(options.signal ? [options.signal] : [])])
  const stream = options.conversation && { conversation: until(revoked, options.conversation) }
  const running = runAudited(dispatcher, command, { ...options, actor, signal, ...stream })
  return await admission.filter(await unlessAborted(running, revoked))
}

/**
 * Returns the rule of an existing command, unless it refuses the caller whatever the input is. A
 * server calls it before it reads the input.
 *
 * @throws {ForbiddenError} after the refusal has been audited
 */
export function screen(dispatcher: Dispatcher, name: string, caller: RemoteCaller): AccessRule {
  try {
    const rule = dispatcher.ruleOf(name)
    if (rule === undefined)
      throw new ForbiddenError(`${name} works only on the local socket: run it on a node`)
    caller.screen(rule)
    return rule
  } catch (error) {
    return refuse(dispatcher, { name, caller }, error)
  }
}

interface Refused {
  readonly name: string
  readonly caller: RemoteCaller | undefined
  readonly detail?: Detail
}

function refuse(
  { refusals }: Dispatcher,
  { name, caller, ...known }: Refused,
  error: unknown,
): never {
  const detail: Detail = { ...known.detail, ...(caller && { caller: caller.name }) }
  refusals.append(detail['caller'] ?? LOCAL_CALLER, {
    ...entryOf(name, detail),
    ...(caller && { address: caller.address }),
    reason: `refused: ${messageOf(error)}`,
  })
  throw error
}

/** Returns the audited fields of a command's input, and for whom it runs. */
function detailOf(dispatcher: Dispatcher, { name, input }: NodeCommand, actor?: Actor): Detail {
  const { auditedFields = [], auditedUrls = [] } = dispatcher.command(name).spec
  const { name: caller, target, namespace } = actor ?? {}
  const fields = [
    ...Object.entries(input).filter(([key]) => auditedFields.includes(key)),
    ...auditedUrls.map((key) => [key, auditedUrl(input[key])] as const),
    ...Object.entries({ caller, target, namespace }).filter(([, value]) => value),
  ]
  return Object.fromEntries(
    fields.flatMap(([key, value]) => (value === undefined ? [] : [[key, textOf(value)]])),
  )
}

function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.map(textOf).join()
  return typeof value === 'object' ? JSON.stringify(value) : `${value as string}`
}

/** Returns a stream that carries nothing after a revocation, even if its handler goes on. */
function until(revoked: AbortSignal, conversation: Conversation): Conversation {
  const guarded = async <Result>(step: () => Promise<Result>): Promise<Result> => {
    revoked.throwIfAborted()
    return await unlessAborted(step(), revoked)
  }
  return {
    send: (message) => guarded(() => conversation.send(message)),
    receive: () => guarded(() => conversation.receive()),
  }
}

async function runAudited(
  dispatcher: Dispatcher,
  command: NodeCommand,
  { request, ...options }: Omit<ExecuteOptions, 'caller'>,
): Promise<unknown> {
  const { name, input } = command
  const { audit } = dispatcher
  const { spec, owner } = dispatcher.command(name)
  if (spec.isStreamed && options.conversation === undefined) {
    throw new UsageError(`${name} is streamed: it takes CONNECT, not POST`)
  }
  const detail = detailOf(dispatcher, command, options.actor)
  const entry = entryOf(name, detail)
  // A stream may outlast the daemon, so its start is audited too.
  if (spec.isAudited && spec.isStreamed) audit.append({ ...entry, reason: 'begun' })
  const run = async (): Promise<unknown> => await dispatcher.call(owner, command, options)
  try {
    const result = await (dispatcher.tracer?.trace({ name, fields: detail, request }, run) ?? run())
    if (spec.isAudited) audit.append(entry)
    const isUnchanged = (result as { isUnchanged?: boolean } | undefined)?.isUnchanged === true
    if (request && !isUnchanged) dispatcher.history?.tell(owner.words, name, input)
    return dispatcher.names ? namedResult(spec.output, result, dispatcher.names()) : result
  } catch (error) {
    const message = messageOf(error)
    const reason = spec.auditedFields ? codeOf(error) : message
    // `execute` audits a refusal.
    if (spec.isAudited && !isForbidden(error))
      audit.append({ ...entry, reason: `failed: ${reason}` })
    throw error
  }
}
