/**
 * Benchmarks 100-byte decisions among member processes on this machine, with TLS between them and
 * their votes in `TMPDIR`. Each figure is shown beside its lower bound, measured in turn on the
 * same processes.
 */
import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { median, spread } from '@mycelium/test-support/statistics'
import { foundLog } from '../src/index.ts'
import type { Card, Orders } from './consensus/member.ts'

const CALLERS = 64
const SAMPLES = 5
const SAMPLE_MS = 1_500
/**
 * The warm-up time. The rate climbs for this long where members share few CPUs with their JIT
 * compilers.
 */
const WARM_UP_MS = 15_000
const DELAY_MS = 20

class Remote {
  readonly #child: ChildProcess
  readonly #ended: Promise<unknown>

  constructor(folder: string) {
    const program = join(import.meta.dirname, 'consensus/member.ts')
    this.#child = fork(program, [folder], { serialization: 'advanced' })
    this.#ended = once(this.#child, 'exit')
  }

  async answer<Answer>(): Promise<Answer> {
    const failed = this.#ended.then(() => Promise.reject(new Error('a member has ended')))
    const [message] = await Promise.race([once(this.#child, 'message'), failed])
    return (message as { answer: Answer }).answer
  }

  order<Name extends keyof Orders>(name: Name, ...args: Parameters<Orders[Name]>): Promise<number> {
    this.#child.send([name, ...args])
    return this.answer()
  }

  async stop(): Promise<void> {
    this.#child.kill()
    await this.#ended
  }
}

async function figureOf(
  names: { readonly name: string; readonly unit: string; readonly peerName: string },
  measure: { ours(): Promise<number>; peer(): Promise<number> },
): Promise<object> {
  const [ours, peer]: [number[], number[]] = [[], []]
  while (ours.length < SAMPLES) {
    ours.push(await measure.ours())
    peer.push(await measure.peer())
  }
  return {
    ...names,
    samples: SAMPLES,
    ours: median(ours),
    oursSpread: spread(ours),
    peer: median(peer),
  }
}

/** Compares three verified workers with a single trusted one. */
async function resultFiguresOf(asker: Remote): Promise<object[]> {
  const figures: object[] = []
  await asker.order('compute', 'verified', 100, CALLERS, SAMPLE_MS)
  for (const [level, bytes] of [
    ['verified', 100],
    ['verified', 16_384],
    ['final', 100],
  ] as const) {
    const name = `${level} results, ${bytes} bytes of input, ${CALLERS} callers`
    const names = { name, unit: 'results/s', peerName: 'the same task unverified' }
    figures.push(
      await figureOf(names, {
        ours: () => asker.order('compute', level, bytes, CALLERS, SAMPLE_MS),
        peer: () => asker.order('compute', 'unverified', bytes, CALLERS, SAMPLE_MS / 3),
      }),
    )
  }
  return figures
}

async function figuresOf(members: readonly Remote[]): Promise<object[]> {
  const first = members[0]!
  const n = `n = ${members.length}`
  const all = (work: (member: Remote, index: number) => Promise<number>): Promise<number[]> =>
    Promise.all(members.map(work))
  const cards = await Promise.all(members.map((member) => member.answer<Card>()))
  const genesis = foundLog({ name: 'bench', founders: cards.map(({ seat }) => seat) })
  await all((member) => member.order('join', genesis, cards))
  await first.order('decide', CALLERS, WARM_UP_MS)

  const names = { unit: 'decisions/s', peerName: `signatures and writes for batches of ${CALLERS}` }
  const peer = async (): Promise<number> =>
    CALLERS * median(await all((member) => member.order('floor', CALLERS, SAMPLE_MS / 2)))
  const atOne = (): Promise<number> => first.order('decide', CALLERS, SAMPLE_MS)
  const atAll = async (): Promise<number> => {
    const rates = await all((member, index) =>
      member.order('decide', Math.floor((CALLERS + index) / members.length), SAMPLE_MS),
    )
    return rates.reduce((sum, rate) => sum + rate)
  }
  const figures = [
    await figureOf(
      { name: `${n}, ${CALLERS} callers at one member`, ...names },
      { ours: atOne, peer },
    ),
    await figureOf(
      { name: `${n}, ${CALLERS} callers spread over all`, ...names },
      { ours: atAll, peer },
    ),
  ]
  if (members.length === 4) figures.push(...(await resultFiguresOf(first)))
  await all((member) => member.order('delay', DELAY_MS))
  const name = `${n}, one decision, ${DELAY_MS} ms each way`
  const delayed = await figureOf(
    { name, unit: 'ms', peerName: 'one round trip' },
    {
      ours: async () => 1e3 / (await first.order('decide', 1, SAMPLE_MS / 2)),
      peer: async () => 1e3 / (await first.order('roundTrip', SAMPLE_MS / 5)),
    },
  )
  return [...figures, delayed]
}

async function withMembers(count: number): Promise<object[]> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-bench-'))
  const members = Array.from({ length: count }, (_, at) => new Remote(join(folder, `${at}`)))
  try {
    return await figuresOf(members)
  } finally {
    await Promise.all(members.map((member) => member.stop()))
    await rm(folder, { recursive: true })
  }
}

export async function bench(): Promise<readonly object[]> {
  return [...(await withMembers(4)), ...(await withMembers(7))]
}
