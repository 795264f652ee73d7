/** The input and output schemas of the commands for snapshots and backups. */
import {
  type CommandSpecs,
  type InputOf,
  nodeId,
  nothing,
  type ResultOf,
} from '@mycelium/component'
import { snapshotName, snapshotView } from '@mycelium/storage/component'
import * as z from 'zod'

/** The name of a project, a VM or a volume. `volume.NAME` is always the volume. */
const name = z.lazy(() =>
  z
    .string()
    .regex(
      /^(?:volume\.)?[a-z0-9][a-z0-9-]{0,51}$/,
      'must be up to 52 lower-case letters, digits and hyphens',
    ),
)
const names = z.lazy(() => z.array(name).max(1_024).default([]))
const kind = z.lazy(() => z.enum(['project', 'vm', 'volume']))
const lines = z.lazy(() => z.array(z.string()))
const periods = z.lazy(() => z.int().min(0).max(10_000))
const days = z.lazy(() => z.int().min(1).max(10_000)).optional()

export const login = z.lazy(() =>
  z.object({ user: z.string().min(1).max(1_024), password: z.string().min(1).max(1_024) }),
)
const url = z.lazy(() => z.string().max(2_048))
const passphrase = z.lazy(() => z.string().min(1).max(1_024))
/** A repository other than the network's own. */
const from = z.lazy(() => z.object({ url, passphrase, login: login.optional() }).optional())
/** Selects a backup: by the start of its id, or the newest up to a time in ms since 1970. */
const chosen = z.lazy(() =>
  z.object({
    name,
    from,
    id: z
      .string()
      .regex(/^[0-9a-f]{4,64}$/)
      .optional(),
    until: z.int().optional(),
  }),
)

export const settings = z.lazy(() =>
  z.object({
    /** The time of day at which the nightly run begins. */
    at: z.string().regex(/^(?:[01]\d|2[0-3]):[0-5]\d$/, 'must be a time of day, such as 03:00'),
    timeZone: z.string().max(64),
    keep: z.object({ days: periods, weeks: periods, months: periods }),
    /** The average upload rate. 0 means no limit. */
    bytesPerSecondMax: z.int().min(0),
    /** The days between tests, and those in which checks read everything. */
    testDays: days,
    checkDays: days,
  }),
)

/** What a store across a bridge says about itself. */
export const storeUsage = z.lazy(() =>
  z.object({
    usedBytes: z.int().min(0),
    sizeBytes: z.int().min(0),
    /** Until then, in ms since 1970, its host allows deletion. Absent while it is append-only. */
    deletableUntil: z.int().optional(),
  }),
)

const backup = z.lazy(() => z.object({ id: z.string(), name: z.string(), time: z.int() }))
const problem = z.lazy(() => z.object({ name: z.string(), message: z.string(), fix: z.string() }))

/** Times are in milliseconds since 1970. */
const overview = z.lazy(() =>
  z.object({
    /** Absent until `backup.to` has run. */
    target: settings
      .unwrap()
      .extend({ url: z.string(), node: nodeId, isPaused: z.boolean() })
      .optional(),
    items: z.array(
      z.object({
        name: z.string(),
        /** What its backups do not include. */
        note: z.string().optional(),
        saved: z.object({ id: z.string(), time: z.int(), sentBytes: z.int() }).optional(),
        tested: z.object({ id: z.string(), time: z.int(), summary: z.string() }).optional(),
      }),
    ),
    /** How full a store across a bridge was after the last run. */
    usage: storeUsage.optional(),
    /** What a node is doing for backups now. */
    activity: z.string().optional(),
    problems: z.array(problem),
  }),
)

const created = z.lazy(() =>
  z.object({ kind, name: z.string(), isIsolated: z.boolean(), notes: lines }),
)

const READ = { authority: 'read', where: 'daemon', silenceMs: 120_000 } as const
const AUDITED = {
  where: 'daemon',
  isAudited: true,
  auditedFields: ['name', 'names', 'as', 'snapshot', 'id'],
} as const
/** These send `{ type: 'progress', line }` while they run. */
const OPERATION = { ...AUDITED, authority: 'operate', isStreamed: true } as const
const ADMINISTRATION = { ...OPERATION, authority: 'admin' } as const

/** The commands of a node for snapshots and backups. */
export const BACKUP_COMMANDS = {
  'snapshot.list': {
    ...READ,
    summary: 'List the snapshots of a project, a VM or a volume, or of all',
    access: { role: 'read', on: { field: 'name' } },
    input: z.lazy(() => z.object({ name: name.optional() })),
    output: z.lazy(() =>
      z.object({
        disks: z.array(z.object({ kind, name: z.string(), snapshots: z.array(snapshotView) })),
      }),
    ),
  },
  'snapshot.take': {
    ...OPERATION,
    summary: 'Take a snapshot of a project, a VM or a volume',
    access: { role: 'operate', on: { field: 'name' } },
    input: z.lazy(() => z.object({ name, snapshot: snapshotName.optional() })),
    output: z.lazy(() => z.object({ snapshot: snapshotView, notes: lines })),
  },
  'snapshot.remove': {
    ...AUDITED,
    summary: 'Remove a snapshot',
    access: { role: 'admin', on: { field: 'name' } },
    authority: 'operate',
    silenceMs: 120_000,
    input: z.lazy(() => z.object({ name, snapshot: snapshotName })),
    output: nothing,
  },
  'snapshot.clone': {
    ...ADMINISTRATION,
    summary: 'Copy a project, VM or volume, or one of its snapshots',
    input: z.lazy(() => z.object({ name, as: name, snapshot: snapshotName.optional() })),
    output: created,
  },
  'snapshot.rollback': {
    ...ADMINISTRATION,
    summary: 'Return to a snapshot, by default the one before the last deploy or update',
    access: { role: 'admin', on: { field: 'name' } },
    input: z.lazy(() =>
      z.object({
        name,
        snapshot: snapshotName.optional(),
        /** True returns only a project's Compose file, its files and its images. */
        keepData: z.boolean().default(false),
        /** True only says what it would undo. */
        isPlan: z.boolean().default(false),
      }),
    ),
    output: z.lazy(() =>
      z.object({
        /** The snapshot to which it returns. Absent with `keepData`. */
        to: snapshotView.optional(),
        /** The snapshot that undoes this rollback. */
        undo: snapshotView.optional(),
        changes: lines,
        /** With `keepData`: the version to which the next such rollback returns, if any. */
        revertsTo: z.enum(['older', 'newer']).optional(),
        /** False if a project's services do not all run afterwards. */
        isHealthy: z.boolean().optional(),
      }),
    ),
  },
  'backup.show': {
    ...READ,
    summary: 'Show when everything was last backed up and tested',
    access: { role: 'read', on: 'network' },
    input: nothing,
    output: overview,
  },
  'backup.to': {
    ...ADMINISTRATION,
    summary: 'Back everything up each night, to a directory, S3, WebDAV or across a bridge',
    auditedUrls: ['url'],
    input: z.lazy(() =>
      settings.unwrap().partial().extend({
        url,
        login: login.optional(),
        /** That of an existing repository, or for a new one. By default one is generated. */
        passphrase: passphrase.optional(),
        keep: settings.unwrap().shape.keep.partial().optional(),
      }),
    ),
    /** `passphrase` is present if it was generated. */
    output: z.lazy(() => z.object({ overview, passphrase: z.string().optional(), notes: lines })),
  },
  'backup.pause': {
    ...AUDITED,
    summary: 'Stop the nightly backups, or resume them',
    authority: 'admin',
    auditedFields: ['isPaused'],
    input: z.lazy(() => z.object({ isPaused: z.boolean() })),
    output: overview,
  },
  'backup.off': {
    ...AUDITED,
    summary: 'Forget the target and its passphrase; the backups there stay',
    authority: 'admin',
    silenceMs: 120_000,
    input: nothing,
    output: nothing,
  },
  'backup.passphrase': {
    ...AUDITED,
    summary: 'Show the passphrase of the backups',
    authority: 'admin',
    input: nothing,
    output: z.lazy(() => z.object({ passphrase: z.string() })),
  },
  'backup.run': {
    ...OPERATION,
    summary: 'Back up now',
    access: { role: 'operate', on: 'network' },
    input: z.lazy(() => z.object({ names })),
    output: overview,
  },
  'backup.test': {
    ...OPERATION,
    summary: 'Restore the newest backups as temporary copies, and see that they work',
    input: z.lazy(() => z.object({ names })),
    output: overview,
  },
  'backup.check': {
    ...ADMINISTRATION,
    summary: 'Read the whole repository, and look for damage',
    input: z.lazy(() => z.object({ repair: z.boolean().default(false) })),
    output: overview,
  },
  'backup.list': {
    ...AUDITED,
    summary: 'List the backups in the repository',
    authority: 'operate',
    silenceMs: 600_000,
    input: z.lazy(() => z.object({ name: name.optional(), from })),
    output: z.lazy(() => z.object({ backups: z.array(backup), damaged: lines })),
  },
  'backup.remove': {
    ...ADMINISTRATION,
    summary: 'Delete one backup, or all backups of something that no longer exists',
    input: z.lazy(() => chosen.unwrap().pick({ name: true, id: true })),
    output: z.lazy(() => z.object({ count: z.int() })),
  },
  'backup.prune': {
    ...ADMINISTRATION,
    summary: 'Delete the expired backups now, and free their space',
    input: z.lazy(() =>
      z.object({
        /** True only says what it would delete. */
        isPlan: z.boolean().default(false),
        /** The `expired` of a plan. If it is given, no other backup is deleted. */
        ids: z.array(z.string().max(64)).optional(),
      }),
    ),
    output: z.lazy(() =>
      z.object({ expired: z.array(backup), kept: z.array(backup), usage: storeUsage.optional() }),
    ),
  },
  'backup.restore': {
    ...ADMINISTRATION,
    summary: 'Create a project, a VM or a volume from a backup',
    input: z.lazy(() => chosen.unwrap().extend({ as: name.optional() })),
    output: z.lazy(() => created.unwrap().extend({ backup })),
  },
  /** It sends `{ type: 'opened', backup, sizeBytes }`, and then serves requests for the disk. */
  'backup.read': {
    ...ADMINISTRATION,
    summary: "Read the disk in a project's backup, for single files",
    access: { role: 'admin', on: { field: 'name' } },
    input: chosen,
    output: nothing,
  },
} as const satisfies CommandSpecs

export type Commands = typeof BACKUP_COMMANDS
export type Input<Name extends keyof Commands> = InputOf<Commands[Name]>
export type Result<Name extends keyof Commands> = ResultOf<Commands[Name]>
/** How full a store across a bridge is, and whether its host allows deletion. */
export type StoreUsage = z.output<typeof storeUsage>
/** The state of a network's backups, as commands return it. */
export type BackupOverview = z.output<typeof overview>
