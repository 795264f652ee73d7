/** What pure code may import. */
export type { EventWords } from './core/event-words.ts'
export type { Metric } from './core/metric.ts'
export { decodeText, folded, numberOf, switchOf, unquoted } from './core/typed-text.ts'
