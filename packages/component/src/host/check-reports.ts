/** Validates what components report, so that a bad report becomes a failed check of its author. */
import type { Metric } from '../core/metric.ts'
import type { Offer } from '../contract/node-context.ts'
import { renderMetrics } from './metrics.ts'

/**
 * Validates a metric.
 * @throws {RangeError} if its name or a label name is invalid
 */
export function checkMetric(metric: Metric): Metric {
  renderMetrics([metric])
  return metric
}

export function checkOffer(offer: Offer): Offer {
  if (typeof offer?.service !== 'string') throw new TypeError('an offer must name its service')
  return offer
}
