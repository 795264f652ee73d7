/** Tests the faults that a drill node is given: a kill, a power failure and a lost directory. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { whyNotContained } from '../../src/drill/contained.ts'
import { DrillNode } from '../../src/drill/drill-node.ts'
import { createWire, type Place } from '../../src/drill/wire.ts'

const why = process.geteuid?.() === 0 ? whyNotContained() : 'it needs root'
const PATIENCE = { timeout: 30_000 }
/** The state of an open connection in /proc/net/tcp. */
const ESTABLISHED = '01'

const SERVER = `const server = net.createServer((peer) => peer.on('error', () => {}).write('hi'))
  server.listen(0, '0.0.0.0', () => console.log(server.address().port))`
const CLIENT = `net.connect(process.argv[2], process.argv[1]).on('data', () => console.log('open'))`

/** Starts a script on a machine, and waits for its first line. */
async function start(
  { prefix }: Place,
  ...words: readonly string[]
): Promise<{ child: ChildProcessWithoutNullStreams; line: string }> {
  const [program = '', ...args] = [...prefix, process.execPath, '-e', ...words]
  const child = spawn(program, args)
  onTestFinished(() => void child.kill('SIGKILL'))
  const [line] = (await once(child.stdout, 'data')) as [Buffer]
  return { child, line: line.toString().trim() }
}

/** Creates two machines, and a connection from the one that will fail to the other. */
async function connectMachines(signal: AbortSignal) {
  const wire = await createWire(2, signal)
  onTestFinished(() => wire[Symbol.asyncDispose]())
  const [place, other] = wire.places as [Place, Place]
  const server = await start(other, SERVER)
  const { child: client } = await start(place, CLIENT, other.address, server.line)
  const isOpen = (): boolean =>
    readFileSync(`/proc/${server.child.pid}/net/tcp`, 'utf8')
      .split('\n')
      .some((row) => row.trim().split(/\s+/)[3] === ESTABLISHED)
  return { init: { name: 'victim', place, folder: '', signal }, client, isOpen }
}

describe.skipIf(why)(`the failure of a machine${why && ` (not tried: ${why})`}`, () => {
  it('ends its connections if only its processes are killed', async ({ signal }) => {
    const { init, isOpen } = await connectMachines(signal)
    expect(isOpen()).toBe(true)
    await new DrillNode(init).failMachine()
    await vi.waitFor(() => expect(isOpen()).toBe(false), PATIENCE)
  })

  it('leaves its peers with open connections if its plug is pulled', async ({ signal }) => {
    const { init, client, isOpen } = await connectMachines(signal)
    await Promise.all([new DrillNode(init).pullPlug(), once(client, 'exit')])
    expect(isOpen()).toBe(true)
  })

  it('pauses processes before cutting links, so that none can react', async ({ signal }) => {
    const { init, client } = await connectMachines(signal)
    const stat = (): string => readFileSync(`/proc/${client.pid}/stat`, 'utf8')
    const setConnected = (): Promise<void> =>
      vi.waitFor(() => expect(stat()).toMatch(/\) T /), PATIENCE)
    await new DrillNode({ ...init, place: { ...init.place, setConnected } }).pullPlug()
    expect.hasAssertions()
  })
})

it('loses its replicas although its daemon keeps adding files to them', async ({ signal }) => {
  const folder = mkdtempSync(join(tmpdir(), 'mycelium-drill-node-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const volumes = join(folder, 'victim', 'components', 'volumes')
  const copies = join(volumes, 'copies')
  mkdirSync(join(copies, 'first'), { recursive: true })
  const place = { prefix: [], address: '', listen: '' }
  const loss = new DrillNode({ name: 'victim', place, folder, signal }).loseCopies()
  const daemon = { isRunning: true }
  const refill = async (): Promise<void> => {
    for (let count = 0; daemon.isRunning; await setImmediate()) {
      try {
        mkdirSync(join(copies, `${count++}`))
      } catch (error) {
        expect(error).toMatchObject({ code: 'ENOENT' })
      }
    }
  }
  await Promise.all([loss.finally(() => (daemon.isRunning = false)), refill()])
  expect(readdirSync(volumes)).toEqual([])
})
