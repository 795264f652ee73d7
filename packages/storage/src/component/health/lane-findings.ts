import { type Finding, isReachable, type NodeContext } from '@mycelium/component'
import { SHARED_FINDINGS } from '@mycelium/component/core'
import { ConnectionFailures } from '@mycelium/interface/net'

/** The problems with `volumePort`. They are advice, because volumes then use the slower links. */
export class LaneFindings implements Disposable {
  readonly failures: ConnectionFailures
  /** The port that is used because `volumePort` was taken. */
  fallbackPort: number | undefined
  readonly #context: NodeContext
  readonly #wanted: number

  constructor(context: NodeContext, volumePort: number) {
    this.#context = context
    this.#wanted = volumePort
    this.failures = new ConnectionFailures(context)
  }

  get all(): Finding[] {
    const [wanted, port] = [this.#wanted, this.fallbackPort]
    const failing = this.failures.lasting.filter(({ node }) => isReachable(this.#context, node))
    return [
      ...(port === undefined
        ? []
        : [SHARED_FINDINGS['port-taken']({ setting: 'volumePort', wanted, port })]),
      ...failing.map((one) =>
        SHARED_FINDINGS['optional-connection-fails']({
          ...one,
          what: 'the fast data path of volumes on {this node}',
          startsWithWord: true,
          addresses: one.addresses.join(' or '),
          subject: `volumes/${one.node}`,
        }),
      ),
    ]
  }

  /** The nodes that are behind a relay, or whose `volumePort` accepts no connection. */
  get indirectNodes(): string[] {
    const relayed = this.#context.fabric.peers.filter(({ isRelayed }) => isRelayed)
    return [...relayed.map(({ peer }) => peer), ...this.failures.lasting.map(({ node }) => node)]
  }

  [Symbol.dispose](): void {
    this.failures[Symbol.dispose]()
  }
}
