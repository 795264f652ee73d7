/**
 * Measures the time from the end of a primary to the first update of its successor, with three
 * processes and a memory of 1 MiB. The baseline is a primary that falls silent, and so has its TTL.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePorts } from '@mycelium/test-support/member-process'
import { median, spread } from '@mycelium/test-support/statistics'

const KILLS = 15
const STOPS = 3
const PROGRAM = new URL('./store/counting-member.ts', import.meta.url)

export async function bench(): Promise<readonly object[]> {
  const root = await mkdtemp(join(tmpdir(), 'replicate-'))
  const members = (await freePorts(3)).map((port) => `127.0.0.1:${port}`)
  const secret = randomUUID()
  const children: ChildProcess[] = []
  const events = new EventEmitter()
  const start = (index: number): Promise<unknown> => {
    const options = {
      directory: join(root, String(index)),
      listen: members[index],
      members,
      secret,
    }
    const execArgv = ['--conditions=@mycelium/source']
    children[index] = fork(PROGRAM, [JSON.stringify(options)], { execArgv })
      .on('message', (what: string) =>
        events.emit(what === 'ready' ? `ready ${index}` : what, index),
      )
      .on('exit', (code) => code !== null && events.emit('error', new Error('a member has failed')))
    return once(events, `ready ${index}`)
  }
  const kill = async (child: ChildProcess): Promise<void> => {
    if (child.kill('SIGKILL')) await once(child, 'exit')
  }
  try {
    let primary = 0
    events.on('updated', (index: number) => (primary = index))
    await Promise.all([once(events, 'updated'), ...members.map((_, index) => start(index))])
    const samples = { SIGKILL: [] as number[], SIGSTOP: [] as number[] }
    for (let round = 0; round < KILLS + STOPS; round++) {
      const signal = round % (1 + KILLS / STOPS) === 0 ? 'SIGSTOP' : 'SIGKILL'
      const [index, began] = [primary, performance.now()]
      children[index]!.kill(signal)
      await once(events, 'updated')
      samples[signal].push(performance.now() - began)
      await kill(children[index]!)
      await start(index)
    }
    const figure = { unit: 'ms', samples: KILLS, peerName: 'after SIGSTOP' }
    const result = { ...figure, oursSpread: spread(samples.SIGKILL), peer: median(samples.SIGSTOP) }
    return [
      { ...result, name: 'first update after SIGKILL', ours: median(samples.SIGKILL) },
      { ...result, name: `slowest of ${KILLS} kills`, ours: Math.max(...samples.SIGKILL) },
    ]
  } finally {
    await Promise.all(children.map(kill))
    await rm(root, { recursive: true })
  }
}
