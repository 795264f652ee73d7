import { LABEL_CHARS_MAX } from '../../constants.ts'
import { alertMessage, type Occasion, reminderMessage } from '../../core/alert-message.ts'
import { FindingAges, type Incident, nextAlert } from '../../core/alerts.ts'
import type { Overview } from '../../core/overview.ts'
import { Reminder } from '../../core/reminder.ts'
import { deliver } from './deliver.ts'
import { Deliveries } from './deliveries.ts'
import type { AlertsContext, Receiver } from './store.ts'

/** The longest time between two heartbeats, and between two attempts of an alert. */
const PAUSE_MS_MAX = 60_000

export interface AnnouncerInit {
  readonly delayMs: number
  /** The receivers whose open alerts this announcer is to end. */
  readonly told?: readonly Receiver[]
  /** Is called when `open` or `remindedAt` has changed. */
  readonly changed?: () => void
}

/** Tells each receiver when findings begin and end, and once a week what can be updated. */
export class Announcer {
  /** The alerts that each receiver has got, by its id. */
  readonly open: Map<string, readonly Incident[]>
  /** When each receiver has got its last weekly message, by its id. */
  readonly remindedAt: Map<string, number | undefined>
  readonly deliveries: Deliveries
  readonly #context: AlertsContext
  readonly #ages: FindingAges
  readonly #reminder: Reminder
  readonly #changed: AnnouncerInit['changed']

  constructor(context: AlertsContext, { delayMs, told = [], changed }: AnnouncerInit) {
    this.open = new Map(told.map(({ id, open }) => [id, open]))
    this.remindedAt = new Map(told.map(({ id, remindedAt }) => [id, remindedAt]))
    this.deliveries = new Deliveries(context, Math.min(delayMs, PAUSE_MS_MAX))
    this.#context = context
    this.#ages = new FindingAges(delayMs)
    this.#reminder = new Reminder(delayMs)
    this.#changed = changed
  }

  /** Takes the present findings, and starts the deliveries that are due. */
  announce(now: Pick<Overview, 'findings' | 'isComplete'> & Occasion, signal: AbortSignal): void {
    const { clock, receivers, history } = this.#context
    this.#ages.observe(now, clock.now())
    this.#reminder.observe(now.findings, clock.now())
    for (const receiver of receivers.all.filter(({ kind }) => kind !== 'heartbeat')) {
      const { id } = receiver
      const step = nextAlert(this.open.get(id) ?? [], this.#ages)
      if (step === undefined) {
        this.#remind(receiver, now, signal)
        continue
      }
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

  #remind(receiver: Receiver, occasion: Occasion, signal: AbortSignal): void {
    const now = this.#context.clock.unixMs()
    const findings = this.#reminder.dueFor(this.remindedAt.get(receiver.id), now)
    if (findings.length === 0) return
    this.deliveries.start(receiver, async (target) => {
      await deliver(target, reminderMessage(findings, occasion), signal)
      this.remindedAt.set(receiver.id, now)
      this.#changed?.()
    })
  }
}
