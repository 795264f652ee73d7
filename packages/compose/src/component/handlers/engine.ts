import { relay, UsageError } from '@mycelium/component'
import { RequestScanner } from '../../core/engine-api/engine-requests.ts'
import type { Call } from '../call.ts'
import type { Input, Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { openEngine } from '../guest/engine-access.ts'
import { checkStarted, guestOf } from '../guest/vm.ts'

/** Handles `project.engine`. It audits each change or copy before the engine gets the request. */
export async function engine(
  context: Context,
  { name }: Input<'project.engine'>,
  call: Call,
): Promise<Result<'project.engine'>> {
  const { signal, actor } = call
  const record = await context.records.get(name, call)
  checkStarted(await guestOf(context, record, { signal }))
  const scanner = new RequestScanner()
  function* inspect(bytes: Uint8Array): Iterable<Uint8Array> {
    for (const effect of scanner.push(bytes)) {
      if ('refuse' in effect) throw new UsageError(`the request is refused: ${effect.refuse}`)
      if ('pass' in effect) yield effect.pass
      else {
        const detail = { name, ...effect.audit, ...(actor && { caller: actor.name }) }
        context.audit.append({ event: 'engine:request', detail })
      }
    }
  }
  call.waitFor(`the engine of ${name}`)
  const connection = await openEngine(context, record, signal)
  call.waitFor(undefined)
  await relay(call, connection, { signal, inspect })
  return {}
}
