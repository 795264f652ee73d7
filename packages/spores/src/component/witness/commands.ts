import { type Client, clientOf, type CommandSpecs, nodeId, nothing } from '@mycelium/component'
import * as z from 'zod'
import { RACE_MS_MAX } from '../witness-records/constants.ts'

export const witnessView = z.lazy(() =>
  z.object({
    id: z.string(),
    url: z.string(),
    hasLogin: z.boolean(),
    /** The nodes whose machine serves the witness, so that it fails with them. */
    servedBy: z.array(nodeId),
    /** True if this witness is the third voter. Only replicas know that. */
    hasVote: z.boolean(),
  }),
)
export type WitnessView = z.output<typeof witnessView>

/**
 * The witness commands. A mistyped URL may hold a password. So handlers validate the strings,
 * because a schema error could reveal them.
 */
export const PLACE_COMMANDS = {
  'place.add': {
    summary: 'Test and add a witness, or update its credentials',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: [],
    auditedUrls: ['url'],
    waitsFor: 'both machines to test the witness',
    silenceMs: 2 * RACE_MS_MAX,
    input: z.lazy(() =>
      z.object({
        url: z.string(),
        /** For S3, these are the access key id and its secret. */
        user: z.string().optional(),
        password: z.string().optional(),
      }),
    ),
    output: z.lazy(() =>
      z.object({
        place: witnessView,
        racers: z.array(nodeId),
        namesCount: z.int(),
        keepersCount: z.int(),
      }),
    ),
  },
  'place.list': {
    summary: 'List witnesses, the preferred one first',
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() => z.object({ places: z.array(witnessView) })),
  },
  'place.remove': {
    summary: 'Remove a witness by ID or URL, leaving its files in place',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: [],
    auditedUrls: ['place'],
    silenceMs: 60_000,
    input: z.lazy(() => z.object({ place: z.string() })),
    output: z.lazy(() => z.object({ place: witnessView })),
  },
} as const satisfies CommandSpecs

/** The client for {@link PLACE_COMMANDS}. */
export const runCommand: Client<typeof PLACE_COMMANDS> = clientOf(PLACE_COMMANDS)
