/** Tests the drills' network with delayed links, whose switch is a process of the bundle. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { promisify } from 'node:util'
import { createWire } from '@mycelium/drills/testing'
import { expect, it, onTestFinished } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { NOT_CONTAINED } from '../support/contained-kit.ts'

const DELAY_MS = 50
const SERVER = `const server = net.createServer((peer) => peer.on('error', () => {}))
  server.listen(0, '0.0.0.0', () => console.log(server.address().port))`
/** Prints how long a connection took to open, or `none` if it gave up. */
const CLIENT = `const [, host, port, waitMs] = process.argv, startMs = performance.now()
  const end = (said) => (console.log(said), process.exit())
  net.connect(port, host, () => end(performance.now() - startMs)).on('error', () => end('none'))
  setTimeout(end, waitMs, 'none')`

it.skipIf(NOT_CONTAINED)(
  `a delayed wire carries connections, unless a machine is cut off${NOT_CONTAINED}`,
  async ({ signal }) => {
    const program = process.argv[1]!
    process.argv[1] = BUNDLE
    onTestFinished(() => void (process.argv[1] = program))
    const wire = await createWire(2, signal, { delayMs: DELAY_MS, megabits: 100 })
    onTestFinished(() => wire[Symbol.asyncDispose]())
    const [one, other] = wire.places
    expect(wire.description).toContain(`${2 * DELAY_MS} ms round trip`)

    const [wrapper = '', ...args] = [...other!.prefix, process.execPath, '-e', SERVER]
    const server = spawn(wrapper, args)
    onTestFinished(() => void server.kill('SIGKILL'))
    const port = `${await once(server.stdout, 'data')}`.trim()
    const connect = async (waitMs: number): Promise<string> => {
      const [first = '', ...rest] = [...one!.prefix, process.execPath, '-e', CLIENT]
      const line = [...rest, other!.address, port, `${waitMs}`]
      return (await promisify(execFile)(first, line)).stdout.trim()
    }

    // This is a lower bound, which a busy machine only makes easier to meet.
    expect(Number(await connect(60_000))).toBeGreaterThan(DELAY_MS)
    await other!.setConnected?.(false)
    expect(await connect(10 * DELAY_MS)).toBe('none')
    await other!.setConnected?.(true)
    expect(await connect(60_000)).not.toBe('none')
  },
)
