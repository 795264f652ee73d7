import { codeOf, type HandlerOptions, type NodeCommands, UsageError } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import { NODE, type NodeCommand } from './composition.ts'
import { type Executor, NODE_HANDLERS } from './handlers.ts'
import { namedResult } from './named-result.ts'

/**
 * Executes and audits a command. All commands go through this function. Rejects with the handler's
 * error. `signal` only aborts work that benefits nobody but the caller, such as remote work and
 * measurements.
 */
export async function execute(
  executor: Executor,
  command: NodeCommand,
  options: HandlerOptions = {},
): Promise<unknown> {
  const { name, input } = command
  const { audit, effective } = executor.parts
  const { spec, owner } = (executor.composition?.() ?? effective.composition).command(name)
  const event = `command:${name.replaceAll('.', '-')}`
  if (spec.isStreamed && options.conversation === undefined) {
    throw new UsageError(`${name} is streamed: it takes CONNECT, not POST`)
  }
  const fields = Object.entries(input as object).filter(([key]) =>
    spec.auditedFields?.includes(key),
  )
  const detail = Object.fromEntries(fields.map(([key, value]) => [key, String(value)]))
  const entry = { event, ...(fields.length > 0 && { detail }) }
  // A stream may outlast the daemon, so its start is audited too.
  if (spec.isAudited && spec.isStreamed) audit.append({ ...entry, reason: 'begun' })
  try {
    // SAFETY: the handler and the input belong to the same command name.
    const result = await (owner === NODE
      ? NODE_HANDLERS[name as keyof NodeCommands](executor, input as never)
      : executor.call(owner, command, options))
    if (spec.isAudited) audit.append(entry)
    return executor.names ? namedResult(spec.output, result, executor.names()) : result
  } catch (error) {
    const message = messageOf(error)
    const reason = spec.auditedFields ? codeOf(error) : message
    if (spec.isAudited) audit.append({ ...entry, reason: `failed: ${reason}` })
    throw error
  }
}
