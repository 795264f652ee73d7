/** The key of the page's record in the shared state. It exists while the page is on. */
export const PAGE_KEY = 'config/page'

/** The interval of load samples, and how many of them a node keeps: those of one day. */
export const SAMPLE_INTERVAL_MS = 60_000
export const SAMPLES_MAX = 1_440
