import { duplexPair } from 'node:stream'
import { RawClient } from '@mycelium/test-support/raw-nbd-client'
import type { NbdServer } from '../src/index.ts'

/** Connects to a server in this process. */
export function connectRaw(server: NbdServer): RawClient {
  const [ours, theirs] = duplexPair()
  server.accept(theirs)
  return new RawClient(ours)
}
