import { codeOf } from '@mycelium/component'
import type { CommandContext } from '@mycelium/component/cli'
import { pause } from '@mycelium/interface/system'
import { TRY_MARGIN_MS } from './constants.ts'

const POLL_INTERVAL_MS = 250
/** The errors of a daemon that restarts. */
const RESTARTING = /^ERR_(NODE_(NOT_RUNNING|NOT_READY|NO_ANSWER|SILENT)|KV_(UNAVAILABLE|CLOSED))$/

/**
 * Polls a roll until it has a result. This node's own daemon may restart for a try meanwhile.
 *
 * @param tryMs - returns the longest time that a try may take
 * @param poll - gets a function that prints a line, unless it has been printed before
 */
export async function followRoll<Result>(
  { signal, progress }: CommandContext,
  tryMs: () => number,
  poll: (say: (line: string) => void) => Promise<Result | undefined>,
): Promise<Result> {
  const said = new Set<string>()
  const say = (line: string): void => {
    if (!said.has(line)) progress(line)
    said.add(line)
  }
  for (let heardAt = performance.now(); ; await pause(POLL_INTERVAL_MS, signal)) {
    signal.throwIfAborted()
    try {
      const result = await poll(say)
      if (result !== undefined) return result
      heardAt = performance.now()
    } catch (error) {
      const isLate = performance.now() - heardAt > tryMs() + TRY_MARGIN_MS
      if (isLate || !RESTARTING.test(codeOf(error))) throw error
    }
  }
}
