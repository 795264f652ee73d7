import { LABEL_CHARS_MAX } from '../../constants.ts'
import { alertMessage, type Occasion } from '../../core/alert-message.ts'
import { FindingAges, type Incident, nextAlert } from '../../core/alerts.ts'
import type { Overview } from '../../core/overview.ts'
import { deliver } from './deliver.ts'
import { Deliveries } from './deliveries.ts'
import type { AlertsContext, Receiver } from './store.ts'

/** The longest time between two heartbeats, and between two attempts of an alert. */
const PAUSE_MS_MAX = 60_000

export interface AnnouncerInit {
  readonly delayMs: number
  /** The receivers whose open alerts this announcer is to end. */
  readonly told?: readonly Receiver[]
  /** Is called when `open` has changed. */
  readonly changed?: () => void
}

/** Tells each receiver when findings begin and end. */
export class Announcer {
  /** The alerts that each receiver has got, by its id. */
  readonly open: Map<string, readonly Incident[]>
  readonly deliveries: Deliveries
  readonly #context: AlertsContext
  readonly #ages: FindingAges
  readonly #changed: AnnouncerInit['changed']

  constructor(context: AlertsContext, { delayMs, told = [], changed }: AnnouncerInit) {
    this.open = new Map(told.map(({ id, open }) => [id, open]))
    this.deliveries = new Deliveries(context, Math.min(delayMs, PAUSE_MS_MAX))
    this.#context = context
    this.#ages = new FindingAges(delayMs)
    this.#changed = changed
  }

  /** Takes the present findings, and starts the deliveries that are due. */
  announce(now: Pick<Overview, 'findings' | 'isComplete'> & Occasion, signal: AbortSignal): void {
    const { clock, receivers, history } = this.#context
    this.#ages.observe(now, clock.now())
    for (const receiver of receivers.all.filter(({ kind }) => kind !== 'heartbeat')) {
      const { id } = receiver
      const step = nextAlert(this.open.get(id) ?? [], this.#ages)
      if (step === undefined) continue
      this.deliveries.start(receiver, async (target) => {
        if (step.type !== 'narrowed') {
          const sent = alertMessage(step, now)
          await deliver(target, sent, signal)
          // The messages to all receivers are one event.
          const occurrence = sent.id.slice(-LABEL_CHARS_MAX)
          const message = `An alert was sent: "${sent.title}"`
          history?.record({ type: `alert.${step.type}`, subject: 'alerts', occurrence, message })
        }
        this.open.set(id, step.open)
        this.#changed?.()
      })
    }
  }
}
