/** The requests by which the hosts of a guest with a ceiling agree on its memory. */
import { PeerRequest } from '@mycelium/component/peers'
import * as z from 'zod'
import type { MemoryClaim, MemoryGrant } from '../../core/memory/memory-claims.ts'
import { memoryClaim, memoryGrant } from '../../schemas/memory.ts'

const id = z.string().max(64)
const TIMEOUT_MS = 5_000

export const CLAIMS = new PeerRequest<
  { readonly id: string; readonly claim: MemoryClaim },
  { readonly grant?: MemoryGrant | undefined }
>({
  name: 'vm-memory',
  summary: 'ask for memory for a guest that both nodes host',
  callers: 'members',
  request: z.object({ id, claim: memoryClaim }),
  response: z.object({ grant: memoryGrant.optional() }),
  timeoutMs: TIMEOUT_MS,
})

export const REVIEWS = new PeerRequest<{ readonly ids: readonly string[] }, object>({
  name: 'vm-memory-review',
  summary: 'have the guests that run there ask for their memory again',
  callers: 'members',
  request: z.object({ ids: z.array(id) }),
  response: z.object({}),
  timeoutMs: TIMEOUT_MS,
})
