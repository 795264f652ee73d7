import { type Duplex, duplexPair } from 'node:stream'

/** Returns the two ends of a connection within this process, which close each other. */
export function streamPair(): readonly [Duplex, Duplex] {
  const [near, far] = duplexPair()
  near.on('close', () => far.destroy())
  far.on('close', () => near.destroy())
  return [near, far]
}
