import {
  type AccessRule,
  type ActorOptions,
  codeOf,
  type Conversation,
  ForbiddenError,
  type HandlerOptions,
  type NodeCommands,
  type RemoteCaller,
  type TracedCommand,
  UsageError,
} from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import { unlessAborted } from '@mycelium/interface/system'
import { BUILT_IN, NODE, type NodeCommand } from './composition.ts'
import { type Executor, NODE_HANDLERS } from './handlers.ts'
import { namedResult } from './named-result.ts'

export interface ExecuteOptions extends HandlerOptions, ActorOptions {
  /** A caller from the network. Without one, the command has the node's rights. */
  readonly caller?: RemoteCaller | undefined
  /** Set if a user has sent the command. Otherwise it is a step of a component's work. */
  readonly request?: TracedCommand['request']
}

const eventOf = (name: string): string => `command:${name.replaceAll('.', '-')}`

/**
 * Authorizes, executes and audits a command. All commands go through this function. Rejects with
 * `ERR_NODE_FORBIDDEN` or the handler's error. `signal` only aborts work that benefits nobody but
 * the caller, such as remote work and measurements.
 */
export async function execute(
  executor: Executor,
  command: NodeCommand,
  { caller, ...options }: ExecuteOptions = {},
): Promise<unknown> {
  if (caller === undefined) return await runAudited(executor, command, options)
  const rule = screen(executor, command.name, caller)
  using admission = await caller
    .admit(rule, command.input)
    .catch((error: unknown) => refuse(executor, command.name, caller, error))
  const { actor, revoked } = admission
  const signal = AbortSignal.any([revoked, ...(options.signal ? [options.signal] : [])])
  const stream = options.conversation && { conversation: until(revoked, options.conversation) }
  const running = runAudited(executor, command, { ...options, actor, signal, ...stream })
  return await admission.filter(await unlessAborted(running, revoked))
}

/**
 * Returns the rule of an existing command, unless it refuses the caller whatever the input is. A
 * server calls it before it reads the input.
 *
 * @throws {ForbiddenError} after the refusal has been audited
 */
export function screen(executor: Executor, name: string, caller: RemoteCaller): AccessRule {
  try {
    const rule = BUILT_IN.commands.get(name)?.spec.access
    if (rule === undefined)
      throw new ForbiddenError(`${name} works only on the local socket: run it on a node`)
    caller.screen(rule)
    return rule
  } catch (error) {
    return refuse(executor, name, caller, error)
  }
}

function refuse({ parts }: Executor, name: string, caller: RemoteCaller, error: unknown): never {
  parts.audit.append({
    event: eventOf(name),
    address: caller.address,
    reason: `refused: ${messageOf(error)}`,
    detail: { caller: caller.name },
  })
  throw error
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
  executor: Executor,
  command: NodeCommand,
  { request, ...options }: Omit<ExecuteOptions, 'caller'>,
): Promise<unknown> {
  const { name, input } = command
  const { audit, effective } = executor.parts
  const { spec, owner } = (executor.composition?.() ?? effective.composition).command(name)
  const event = eventOf(name)
  if (spec.isStreamed && options.conversation === undefined) {
    throw new UsageError(`${name} is streamed: it takes CONNECT, not POST`)
  }
  const fields = Object.entries(input as object).filter(([key]) =>
    spec.auditedFields?.includes(key),
  )
  const { name: caller, target, namespace } = options.actor ?? {}
  fields.push(...Object.entries({ caller, target, namespace }).filter(([, value]) => value))
  const detail = Object.fromEntries(fields.map(([key, value]) => [key, String(value)]))
  const entry = { event, ...(fields.length > 0 && { detail }) }
  // A stream may outlast the daemon, so its start is audited too.
  if (spec.isAudited && spec.isStreamed) audit.append({ ...entry, reason: 'begun' })
  // SAFETY: the handler and the input belong to the same command name.
  const run = async (): Promise<unknown> =>
    await (owner === NODE
      ? NODE_HANDLERS[name as keyof NodeCommands](executor, input as never)
      : executor.call(owner, command, options))
  try {
    const result = await (executor.tracer?.trace({ name, fields: detail, request }, run) ?? run())
    if (spec.isAudited) audit.append(entry)
    if (request) executor.history?.tell(owner.words, name, input)
    return executor.names ? namedResult(spec.output, result, executor.names()) : result
  } catch (error) {
    const message = messageOf(error)
    const reason = spec.auditedFields ? codeOf(error) : message
    if (spec.isAudited) audit.append({ ...entry, reason: `failed: ${reason}` })
    throw error
  }
}
