import { type ComponentStatus, isReachable, type NodeContext } from '@mycelium/component'
import { failingConnectionFault, takenPortWarning } from '@mycelium/component/core'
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

  get warnings(): NonNullable<ComponentStatus['warnings']> {
    const [wanted, port] = [this.#wanted, this.fallbackPort]
    const failing = this.failures.lasting.filter(({ node }) => isReachable(this.#context, node))
    return [
      ...(port === undefined ? [] : [takenPortWarning('volumePort', { wanted, port })]),
      ...failing.map((one) => ({
        ...failingConnectionFault('the fast data path of volumes on this node', one),
        subject: `volumes/${one.node}`,
        isAdvice: true,
      })),
    ]
  }

  [Symbol.dispose](): void {
    this.failures[Symbol.dispose]()
  }
}
