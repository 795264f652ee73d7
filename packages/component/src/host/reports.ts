/** Gathers what components report. A bad report becomes a failed check of its author. */
import { advisedOf } from '@mycelium/interface/errors'
import type { Offer } from '../contract/node-context.ts'
import type { Check, ComponentStatus } from '../contract/running-component.ts'
import type { Finding } from '../core/findings.ts'
import type { Metric } from '../core/metric.ts'
import { MANAGEMENT_HOOK } from '../keys/hooks.ts'
import { explainError } from '../remedy.ts'
import type { ComponentSlot } from './component-slot.ts'
import { FINDINGS } from './findings.ts'
import { hookOf } from './keyed.ts'
import { renderMetrics } from './metrics.ts'

type Slots = readonly ComponentSlot[]

export function checksOf(slots: Slots): readonly Check[] {
  const checks = slots.flatMap((slot) => {
    const { component, failure, hasRecords } = slot
    const copy = (one: Check): Check => ({ name: one.name, ok: one.ok, ...advisedOf(one) })
    if (!failure || !hasRecords) return slot.read('checks', (one) => one.checks?.().map(copy)) ?? []
    return { name: component.name, ok: false, ...explainError(failure.error) }
  })
  return [...checks, ...slots.flatMap(({ faults }) => [...faults.values()])]
}

/** Returns the findings of the components, and one for each failed start or check. */
export function findingsOf(slots: Slots, asked: { readonly isPoll: boolean }): Finding[] {
  const reported = slots.flatMap((slot) => {
    const { component, failure, hasRecords } = slot
    if (!failure || !hasRecords) return slot.read('findings', (one) => one.findings?.(asked)) ?? []
    const why = explainError(failure.error)
    return FINDINGS['component-failed']({ component: component.name, why })
  })
  // A lost majority is no machine's fault.
  const checked = slots.filter(
    ({ running, isFromNetwork }) => running && !isFromNetwork && !hookOf(running, MANAGEMENT_HOOK),
  )
  const failing = checksOf(checked).filter(({ ok }) => !ok)
  return [...reported, ...failing.map((why) => FINDINGS['check-failed']({ check: why.name, why }))]
}

export function metricsOf(slots: Slots): readonly Metric[] {
  const values = slots
    .filter(({ component }) => component.load)
    .map(({ component, phase }) => ({
      value: phase === 'on' ? 1 : 0,
      labels: { component: component.name },
    }))
  return [
    { name: 'mycelium_component_running', type: 'gauge', help: '1 if it is running.', values },
    ...slots.flatMap((slot) => {
      const now = slot.read('metrics', (one) => one.metrics?.().map(checkMetric))
      return now ?? slot.component.idleMetrics ?? []
    }),
  ]
}

export function statusesOf(slots: Slots): readonly ComponentStatus[] {
  return slots.flatMap(
    (slot) =>
      slot.read(
        'status',
        (one) => one.status && { fields: {}, ...(one.status() as Partial<ComponentStatus>) },
      ) ?? [],
  )
}

export function offersOf(slots: Slots): readonly Offer[] {
  return slots.flatMap((slot) => slot.read('offers', (one) => one.offers?.().map(checkOffer)) ?? [])
}

/** @throws {RangeError} if its name or a label name is invalid */
function checkMetric(metric: Metric): Metric {
  renderMetrics([metric])
  return metric
}

function checkOffer(offer: Offer): Offer {
  if (typeof offer?.service !== 'string') throw new TypeError('an offer must name its service')
  return offer
}
