/** The calls with which the node that adds a witness has another node take part in its test. */
import { PeerRequest } from '@mycelium/component/peers'
import { messageOf } from '@mycelium/interface/errors'
import * as z from 'zod'
import { RACE_CALL_MS } from '../witness-records/constants.ts'

/** The pattern keeps a peer from reading or removing any other file. */
const path = z.string().regex(/^race-[0-9a-f]+(?:\/\d)?$/)
const call = z.discriminatedUnion('type', [
  z.object({ type: z.literal('open'), url: z.string(), sealed: z.string().optional() }),
  z.object({ type: z.literal('create'), path, data: z.string() }),
  z.object({ type: z.enum(['read', 'remove']), path }),
  z.object({ type: z.enum(['serves', 'close']) }),
])
const request = z.object({ race: z.string(), call })
const answer = z.object({
  isSo: z.boolean().optional(),
  data: z.string().optional(),
  error: z.string().optional(),
  /** Returned by `open`. A racer of an older version accepts only top-level names. */
  hasSubfolders: z.boolean().optional(),
})
export type Call = z.output<typeof call>
export type RaceRequest = z.output<typeof request>
export type Answer = z.output<typeof answer>

export const RACE_CALLS = new PeerRequest({
  name: 'places',
  summary: 'have the node test a witness, by creating and removing files there',
  callers: 'full-nodes',
  refusal: 'only authorities add witnesses',
  request,
  response: answer,
  // A message holds a URL and sealed credentials. The handlers cover all writers of several races.
  limits: { messageBytesMax: 16_384, handlersMax: 128 },
  timeoutMs: 2 * RACE_CALL_MS,
  responseTo: (error): Answer => ({ error: messageOf(error) }),
})
