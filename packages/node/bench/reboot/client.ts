/** Requests a URL on a new connection five times a second, and ends at the first good answer. */
import { get } from 'node:http'

const INTERVAL_MS = 200
const REQUEST_MS_MAX = 3_000

const [, , url = ''] = process.argv
setInterval(() => {
  get(url, { agent: false, signal: AbortSignal.timeout(REQUEST_MS_MAX) }, (answer) => {
    if (answer.statusCode === 200) process.exit(0)
    answer.resume()
  }).on('error', () => {}) // Requests fail until the project is back.
}, INTERVAL_MS)
