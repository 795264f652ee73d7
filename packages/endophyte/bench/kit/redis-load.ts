/**
 * Runs the requested loads against the guest's Redis, one at a time, over real TCP connections.
 *
 * usage: redis-load.ts ADDRESS PORT
 */
import { connect, type Socket } from 'node:net'
import { createInterface } from 'node:readline'

/** A load to run for a given time. */
export interface LoadCommand {
  /** The number of clients, each with one request in flight. With 0, the guest computes instead. */
  readonly clients: number
  readonly ms: number
  /**
   * The rounds that a computing guest runs before each response.
   * @default 1
   */
  readonly rounds?: number
}

export interface LoadReport {
  /** The responses, or rounds of computation, per second. */
  readonly perSecond: number
  /** The median response time. */
  readonly answerMs: number
}

/** The loop iterations per round. The loop runs in the guest and is purely CPU-bound. */
const TURNS = 100_000
const compute = (rounds: number): string =>
  `EVAL "local n = 0 for i = 1, ${rounds * TURNS} do n = n + i end return n" 0`

const [host = '', port = ''] = process.argv.slice(2)

async function openClient(): Promise<{ readonly socket: Socket; next(): Promise<void> }> {
  const socket = connect({ host, port: Number(port), noDelay: true })
  const lines = createInterface({ input: socket })[Symbol.asyncIterator]()
  await new Promise<void>((resolve, reject) => {
    socket.once('connect', resolve)
    socket.once('error', reject)
  })
  return {
    socket,
    next: async () => {
      const { value, done } = await lines.next()
      if (done || value.startsWith('-')) throw new Error(`Redis said ${value ?? 'nothing'}`)
    },
  }
}

async function load({ clients, ms, rounds = 1 }: LoadCommand): Promise<LoadReport> {
  const answers: number[] = []
  // Keep enough requests in flight that the guest computes while responses are held.
  const computing = [compute(rounds), Math.ceil(20 / rounds)] as const
  const [command, count] = clients === 0 ? computing : ['INCR counter', clients]
  const startedAt = performance.now()
  const work = async (): Promise<void> => {
    const { socket, next } = await openClient()
    while (performance.now() < startedAt + ms) {
      const askedAt = performance.now()
      socket.write(`${command}\r\n`)
      await next()
      answers.push(performance.now() - askedAt)
    }
    socket.destroy()
  }
  await Promise.all(Array.from({ length: count }, work))
  const seconds = (performance.now() - startedAt) / 1_000
  answers.sort((one, other) => one - other)
  return {
    perSecond: (answers.length * rounds) / seconds,
    answerMs: answers[Math.floor(answers.length / 2)] ?? NaN,
  }
}

process.on('message', (command: LoadCommand) => {
  void load(command).then((report) => process.send?.(report))
})
process.on('disconnect', () => process.exit())
