/**
 * Waits for the shutdown signal, takes a moment to stop, and writes the cause to standard error.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { EndedError } from '../../../src/errors.ts'
import { untilEnd } from '../../../src/cli/lifetime.ts'

const signal = untilEnd()
process.stdout.write(`ready ${process.pid}\n`)
// Printing keeps the process alive, and lets it notice when its output is closed.
const printing = setInterval(() => process.stdout.write('tick\n'), 20)
if (!signal.aborted) {
  await new Promise((resolve) => {
    signal.addEventListener('abort', resolve)
  })
}
clearInterval(printing)
await delay(100) // a second signal comes meanwhile
const { reason } = signal as { reason: unknown }
process.stderr.write(`${reason instanceof EndedError ? reason.endedBy : String(reason)}\n`)
