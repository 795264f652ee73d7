import { type Finding, ReconcileLoop, type RunningComponent } from '@mycelium/component'
import { recoveryOf } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import type { NODE_KEY_COMMANDS } from './commands.ts'
import { RETRY_MS } from './constants.ts'
import type { Context } from './context.ts'
import { FINDINGS } from './findings.ts'
import { replaceKey } from './handlers.ts'
import { inheritFrom } from './inherit.ts'
import { completeReplacement } from './reconciler.ts'
import { readReplacement } from './store.ts'

export function createNodeKey(context: Context): RunningComponent<typeof NODE_KEY_COMMANDS> {
  const recovery = recoveryOf(context.membership)
  const stopped = new AbortController()
  const { signal } = stopped
  const init = { name: 'node key', signal, intervalMs: () => Infinity, retryMs: RETRY_MS }
  const loop = new ReconcileLoop(context, init)
  // A replacement that the command is still making looks like an interrupted one.
  const serial = new Serial()
  let isComplete = false
  let waiting: readonly Finding[] = []
  let running: Promise<void> | undefined
  const reconcile = async (): Promise<void> => {
    isComplete = false
    if (recovery.hasNextKey()) return
    const replacement = await readReplacement(context)
    if (replacement) {
      const former = replacement.former as NodeId
      const wait = await inheritFrom(context, former, signal)
      waiting = wait === undefined ? [] : [FINDINGS['key-not-revoked']({ former, wait })]
      if (wait !== undefined) throw new Error(`the new id waits for ${wait}`)
      await completeReplacement(context, replacement, { signal })
    }
    isComplete = true
  }
  return {
    start: () => {
      running = loop.run(() => serial.run(reconcile))
    },
    handlers: {
      'node.replace-key': async (_, options) => ({
        nextNode: await serial.run(() => replaceKey(context, options)).finally(() => loop.wake()),
      }),
    },
    isBusy: () => !isComplete,
    findings: () => (recovery.hasNextKey() ? [FINDINGS['key-not-replaced']()] : waiting),
    [Symbol.asyncDispose]: async () => {
      stopped.abort(new Error('the node stops'))
      await running
    },
  }
}
