/** The input and output schemas of the commands for backup stores. */
import { type CommandSpecs, nameOfNode, nodeId, wholeNumber } from '@mycelium/component'
import * as z from 'zod'

/** The target, the type and the default name of the export of a backup store. */
export const BACKUPS = 'backups'
export const SIZE_MEBIBYTES_MAX = 2 ** 30
const DELETION_SECONDS_DEFAULT = 7_200
export const DELETION_SECONDS_MAX = 7 * 86_400

const name = z.lazy(() => z.string().max(63))

/** The fields of `bridge.export` that only a backup store has. */
export const STORE_FIELDS = {
  sizeMebibytes: z.lazy(() => wholeNumber(1, SIZE_MEBIBYTES_MAX).optional()),
  node: z.lazy(() => nodeId.optional()),
  folder: z.lazy(() =>
    z
      .string()
      .max(1_024)
      .regex(/^\/\P{Cc}*$/u, 'must be an absolute path')
      .optional(),
  ),
}

const storeView = z.lazy(() =>
  z.object({
    bridge: z.string(),
    export: z.string(),
    node: nodeId,
    name: nameOfNode,
    sizeBytes: z.int(),
    /** Until then, in ms since 1970, the other side may delete. Absent while it may not. */
    deletableUntil: z.int().optional(),
    /** These two are absent if there is a `problem`. */
    usedBytes: z.int().optional(),
    folder: z.string().optional(),
    problem: z.string().optional(),
  }),
)
export type StoreView = z.output<typeof storeView>

export const STORE_COMMANDS = {
  'bridge.backups': {
    summary: 'Show the backup stores that this network keeps for others',
    where: 'daemon',
    authority: 'read',
    access: { role: 'read', on: 'network' },
    silenceMs: 90_000,
    input: z.lazy(() => z.object({})),
    output: z.lazy(() => z.object({ stores: z.array(storeView) })),
  },
  'bridge.allow-deletion': {
    summary: 'Let the other network delete from its backup store for a while',
    where: 'daemon',
    authority: 'admin',
    access: { role: 'admin', on: 'network' },
    isAudited: true,
    auditedFields: ['bridge', 'name', 'seconds'],
    silenceMs: 90_000,
    input: z.lazy(() =>
      z.object({
        bridge: name,
        name: name.default(BACKUPS),
        /** 0 ends the permission. */
        seconds: wholeNumber(0, DELETION_SECONDS_MAX).default(DELETION_SECONDS_DEFAULT),
      }),
    ),
    output: storeView,
  },
  'bridge.tunnel': {
    summary: "Return a local address of the other network's backup store, and its login",
    where: 'daemon',
    authority: 'admin',
    silenceMs: 90_000,
    /** With `accept`, the store is imported first. */
    input: z.lazy(() => z.object({ bridge: name, name, accept: z.boolean().default(false) })),
    output: z.lazy(() =>
      z.object({
        restServer: z.string(),
        login: z.object({ user: z.string(), password: z.string() }),
      }),
    ),
  },
} as const satisfies CommandSpecs
