/**
 * Waits for the shutdown signal, and writes its cause to standard error. It then takes until the
 * end of its standard input to stop.
 */
import { text } from 'node:stream/consumers'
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
const { reason } = signal as { reason: unknown }
process.stderr.write(`${reason instanceof EndedError ? reason.endedBy : String(reason)}\n`)
await text(process.stdin)
