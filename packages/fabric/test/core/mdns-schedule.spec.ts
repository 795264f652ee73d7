import { createSeededRandom } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import {
  ASK_AGAIN_MS_MAX,
  ASK_IDLE_MS,
  type MdnsEffect,
  type MdnsInput,
  MdnsSchedule,
} from '../../src/core/mdns-schedule.ts'

const GAP_MS = 5_000
const QUERY = { type: 'query', name: 'garden', via: 'eth0' } as const

/** Started nodes on one LAN, where everybody hears every query. */
class Lan {
  readonly nodes: MdnsSchedule[]
  #sent: (MdnsEffect & { at: number })[] = []
  #now = 0

  constructor(count: number, isConnected: boolean) {
    const random = createSeededRandom(1)
    const config = { asksFor: 'garden', answerGapMs: GAP_MS }
    this.nodes = Array.from({ length: count }, () => new MdnsSchedule(random, config))
    this.tell({ type: 'interfaces' })
    this.tell({ type: 'connected', isConnected })
  }

  tell(input: MdnsInput, nodes = this.nodes): void {
    for (const effect of nodes.flatMap((node) => node.step(input, this.#now))) {
      this.#sent.push({ ...effect, at: this.#now })
      if (effect.type === 'ask') this.tell(QUERY)
    }
  }

  /** Lets time pass, and returns the times of the packets since the last call. */
  run(ms: number): { asks: number[]; answers: number[] } {
    const end = this.#now + ms
    for (;;) {
      this.#now = Math.min(end, ...this.nodes.map((node) => node.nextDeadline() ?? Infinity))
      this.tell({ type: 'tick' })
      if (this.#now === end) break
    }
    const sent = this.#sent.splice(0)
    const timesOf = (wanted: string): number[] =>
      sent.filter(({ type }) => type === wanted).map(({ at }) => at)
    return { asks: timesOf('ask'), answers: timesOf('answer') }
  }
}

const gapsOf = (times: number[]): number[] => times.slice(1).map((at, index) => at - times[index]!)

it('a node that finds nobody asks at once, then with doubling delays up to an hour', () => {
  const { asks } = new Lan(1, false).run(3.2 * ASK_IDLE_MS)
  expect(asks[0]).toBeLessThan(200)
  const seconds = gapsOf(asks).map((ms) => Math.floor(ms / 1_000))
  expect(seconds).toEqual([1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1_024, 2_048, 3_600, 3_600])
})

it('a node that was alone for long asks within minutes when it loses a new connection', () => {
  const lan = new Lan(1, false)
  lan.run(4_100_000) // just past a query
  lan.tell({ type: 'connected', isConnected: true })
  lan.tell({ type: 'connected', isConnected: false })
  expect(lan.run(ASK_AGAIN_MS_MAX).asks).toHaveLength(1)
})

it('100 connected members send one query an hour between them, and answer it once each', () => {
  const lan = new Lan(100, true)
  expect(lan.run(60_000).asks).toHaveLength(100)
  const { asks, answers } = lan.run(5.5 * ASK_IDLE_MS)
  expect(asks).toHaveLength(5)
  expect(answers).toHaveLength(500)
})

it.each<MdnsInput>([{ type: 'interfaces' }, { type: 'connected', isConnected: false }])(
  'a connected node asks at once after %j, even if it hears another query first',
  (input) => {
    const lan = new Lan(1, true)
    lan.run(2 * ASK_AGAIN_MS_MAX)
    lan.tell(input)
    lan.tell(QUERY)
    expect(lan.run(200).asks).toHaveLength(1)
  },
)

it('a connection that keeps breaking does not make a node ask more often', () => {
  const lan = new Lan(1, false)
  let count = 0
  for (let round = 0; round < 600; round++) {
    lan.tell({ type: 'connected', isConnected: round % 2 === 0 })
    count += lan.run(1_000).asks.length
  }
  expect(count).toBeLessThanOrEqual(10)
})

it('answers a flood of queries once per gap, and the last query too', () => {
  const lan = new Lan(1, true)
  lan.run(60_000)
  const answers: number[] = []
  for (let count = 0; count < 1_200; count++) {
    lan.tell(QUERY)
    answers.push(...lan.run(10).answers)
  }
  answers.push(...lan.run(60_000).answers)
  expect(gapsOf(answers)).toEqual([GAP_MS, GAP_MS, GAP_MS])
})

it('a node that only answers sends nothing by itself, and keeps no timer', () => {
  const node = new MdnsSchedule(createSeededRandom(1), { asksFor: undefined, answerGapMs: GAP_MS })
  node.step({ type: 'interfaces' }, 0)
  expect(node.step({ type: 'tick' }, 1_000)).toEqual([])
  expect(node.nextDeadline()).toBeUndefined()
})
