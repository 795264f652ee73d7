/** Sets up the sender and receiver processes, on loopback or on a shaped network. */
import { setTimeout as delay } from 'node:timers/promises'
import { createNodeCertificate } from '../../src/self-signed-certificate.ts'
import type { TlsPath } from '../../src/tls-channels.ts'
import type {
  EndConfig,
  ListenReport,
  ReceiveReport,
  ReceiverOrder,
  SenderOrder,
  SendReport,
  StatusReport,
  TransferOrder,
} from './orders.ts'
import { Program } from './program.ts'
import { ShapedNetwork } from '@mycelium/test-support/shaped-network'

const SENDER = new URL('sender.ts', import.meta.url)
const RECEIVER = new URL('receiver.ts', import.meta.url)

/**
 * The longest wait for links. A silent link is dropped after 5 s, and a lost one retried after 5 s.
 */
const LINKS_MS_MAX = 60_000
const LINKS_POLL_MS = 20

/** A sender process and a receiver process that trust each other's certificates. */
export class Ends implements AsyncDisposable {
  readonly sender: Program<SenderOrder>
  readonly receiver: Program<ReceiverOrder>
  /** The port on which the receiver listens, on all of its addresses. */
  readonly port: number

  private constructor(
    sender: Program<SenderOrder>,
    receiver: Program<ReceiverOrder>,
    { port }: ListenReport,
  ) {
    this.sender = sender
    this.receiver = receiver
    this.port = port
  }

  /** @param network - has the sender at its near end; without it, both ends use loopback */
  static async create(network?: ShapedNetwork): Promise<Ends> {
    const [near, far] = [createNodeCertificate('sender'), createNodeCertificate('receiver')]
    const nearConfig: EndConfig = { ...near, peerFingerprint: far.fingerprint }
    const farConfig: EndConfig = { ...far, peerFingerprint: near.fingerprint }
    const receiver = new Program<ReceiverOrder>(RECEIVER, farConfig, network?.far)
    const sender = new Program<SenderOrder>(SENDER, nearConfig, network?.near)
    return new Ends(sender, receiver, await receiver.ask({ kind: 'listen' }))
  }

  async open(paths: readonly TlsPath[]): Promise<void> {
    await this.sender.ask({ kind: 'open', paths })
  }

  /** @throws {Error} if the received data differs from the sent data */
  async transfer(order: TransferOrder): Promise<ReceiveReport> {
    const [received, sent] = await Promise.all([
      this.receiver.ask<ReceiveReport>({ kind: 'receive', ...order }),
      this.sender.ask<SendReport>({ kind: 'send', ...order }),
    ])
    if (received.sha256 !== sent.sha256) throw new Error('something else came than was sent')
    return received
  }

  /** Resolves when the sender has `count` links up. Rejects after a minute. */
  async untilLinksUp(count: number): Promise<StatusReport> {
    const endMs = performance.now() + LINKS_MS_MAX
    for (;;) {
      const { sender } = await this.status()
      if (sender.linksUp === count) return sender
      if (performance.now() > endMs) throw new Error(`${sender.linksUp} links and not ${count}`)
      await delay(LINKS_POLL_MS)
    }
  }

  async status(): Promise<{ readonly sender: StatusReport; readonly receiver: StatusReport }> {
    const [sender, receiver] = await Promise.all([
      this.sender.ask<StatusReport>({ kind: 'status' }),
      this.receiver.ask<StatusReport>({ kind: 'status' }),
    ])
    return { sender, receiver }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.sender[Symbol.asyncDispose](), this.receiver[Symbol.asyncDispose]()])
  }
}

/** A shaped network with an end in each of its namespaces. */
export class Setting implements AsyncDisposable {
  readonly network: ShapedNetwork
  readonly ends: Ends

  private constructor(network: ShapedNetwork, ends: Ends) {
    this.network = network
    this.ends = ends
  }

  /** @param megabits - the speed of each link in Mbit/s */
  static async create(megabits: readonly number[]): Promise<Setting> {
    const network = await ShapedNetwork.create(megabits)
    try {
      return new Setting(network, await Ends.create(network))
    } catch (error) {
      await network[Symbol.asyncDispose]()
      throw error
    }
  }

  /** Returns the paths over the links with these numbers, by default over all links. */
  paths(numbers: readonly number[] = [...this.network.links.keys()]): readonly TlsPath[] {
    return numbers.map((number) => {
      const { near: localAddress, far: host } = this.network.links[number] ?? { near: '', far: '' }
      return { host, port: this.ends.port, localAddress }
    })
  }

  /** Opens a channel, and waits until it has a link over each path. */
  async open(paths: readonly TlsPath[]): Promise<void> {
    await this.ends.open(paths)
    await this.ends.untilLinksUp(paths.length)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.ends[Symbol.asyncDispose]()
    await this.network[Symbol.asyncDispose]()
  }
}
