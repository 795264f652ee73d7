/**
 * One member process of the benchmark, with TLS, a vote directory, and commands from its parent.
 */
import { hash } from 'node:crypto'
import { join } from 'node:path'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { createWholeFile, writeAll } from '@mycelium/disk'
import { createFabric } from '@mycelium/fabric'
import { createCrypto, createSigner } from '@mycelium/identity'
import type { Bytes, MessageTransport, NodeId } from '@mycelium/interface'
import {
  CONSENSUS_MESSAGE_BYTES,
  createConsensus,
  createSeat,
  openVoteFolder,
} from '../../src/index.ts'
import type { Consensus, LogGenesis, Seat, Task } from '../../src/index.ts'

export interface Card {
  readonly seat: Seat
  readonly addresses: readonly string[]
}

export type Level = 'unverified' | 'verified' | 'final'

/** The parent's commands. Those that measure return operations per second. */
export interface Orders {
  join(genesis: LogGenesis, cards: readonly Card[]): Promise<void>
  /** Delays everything that this member sends from now on. */
  delay(ms: number): Promise<void>
  decide(callers: number, ms: number): Promise<number>
  /** Measures only the signatures and writes of a height with this many changes. */
  floor(changes: number, ms: number): Promise<number>
  roundTrip(ms: number): Promise<number>
  /** Measures tasks of this size, which the other members compute. */
  compute(level: Level, bytes: number, callers: number, ms: number): Promise<number>
}

const CHANGE = new Uint8Array(100)
const folder = process.argv[2] ?? ''
process.once('disconnect', () => process.exit())

const privateKey = await generateKeyPair('Ed25519')
const signer = createSigner(privateKey.raw.subarray(0, 32))
const fabric = createFabric({}, { privateKey, listen: ['/ip4/127.0.0.1/tcp/0'] })
const votes = await openVoteFolder({ folder })
let consensus: Consensus
let delayMs = 0
await fabric.start()

function delayed(transport: MessageTransport): MessageTransport {
  const send = transport.send.bind(transport)
  transport.send = (to: NodeId, message: Bytes): boolean =>
    delayMs === 0 ? send(to, message) : Boolean(setTimeout(send, delayMs, to, message))
  return transport
}

const transport = delayed(fabric.transport('votes', { messageBytesMax: CONSENSUS_MESSAGE_BYTES }))
const echo = delayed(fabric.transport('echo'))
echo.addEventListener('message', ({ detail: { from, message } }) => {
  if (message[0] === 0) echo.send(from, Uint8Array.of(1))
})

/** The task does almost no work, so the figures measure the protocol. */
const compute = async ({ input }: Pick<Task, 'input'>): Promise<Uint8Array> =>
  hash('sha256', input, 'buffer')
const plain = fabric.transport('plain', { handlersMax: 64 })
plain.handle((_, input) => compute({ input }))

async function rateOf(ms: number, work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  let count = 0
  for (; performance.now() - startMs < ms; count++) await work()
  return (1e3 * count) / (performance.now() - startMs)
}

const orders: Orders = {
  async join(genesis, cards) {
    consensus = createConsensus(
      { signer, transport, votes, compute, approve: async () => true },
      { genesis },
    )
    await consensus.start()
    for (const { seat, addresses } of cards) fabric.learn(seat.signer, addresses)
    while (fabric.peers.length < cards.length - 1) {
      await new Promise((resolve) => fabric.addEventListener('peer:up', resolve, { once: true }))
    }
  },
  delay: async (ms) => void (delayMs = ms),
  async decide(callers, ms) {
    const rates = Array.from({ length: callers }, (_, caller) => {
      const key = `${process.pid}/${caller}`
      return rateOf(ms, () => consensus.decide({ key, data: CHANGE }))
    })
    return (await Promise.all(rates)).reduce((sum, rate) => sum + rate, 0)
  },
  async compute(level, bytes, callers, ms) {
    const task = { program: 'sha256', input: new Uint8Array(bytes) }
    const peers = transport.peers()
    const rates = Array.from({ length: callers }, (_, caller) =>
      rateOf(ms, () => {
        if (level === 'unverified') return plain.request(peers[caller % peers.length]!, task.input)
        return consensus[level === 'final' ? 'verifyFinally' : 'verify'](task, { peers })
      }),
    )
    return (await Promise.all(rates)).reduce((sum, rate) => sum + rate, 0)
  },
  async floor(changes, ms) {
    const crypto = createCrypto()
    const file = await createWholeFile(join(folder, 'floor'), CHANGE, { isWriteThrough: true })
    let offset = 0
    // Each of the three phases (approve, notarize, finalize) signs, verifies a quorum, and writes.
    return await rateOf(ms, async () => {
      for (const bytes of [new Uint8Array(changes * CHANGE.length), CHANGE, CHANGE]) {
        const signature = signer.sign(CHANGE)
        for (let at = 1; at < consensus.status.quorum; at++)
          crypto.verify(signer.publicKey, CHANGE, signature)
        await writeAll(file, bytes, offset)
        offset += bytes.length
      }
    }).finally(() => file.close())
  },
  roundTrip: (ms) =>
    rateOf(ms, () => {
      echo.send(echo.peers()[0]!, Uint8Array.of(0))
      return new Promise((resolve) => echo.addEventListener('message', resolve, { once: true }))
    }),
}

process.on('message', ([name, ...args]: [keyof Orders, never, never, never, never]) => {
  void orders[name](...args).then((answer) => process.send?.({ answer }))
})
const card: Card = { seat: createSeat({ signer, votes }), addresses: fabric.addresses }
process.send?.({ answer: card })
