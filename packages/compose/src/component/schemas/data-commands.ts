/** The schemas of the commands for a project's files, volumes and passwords. */
import type { CommandSpecs } from '@mycelium/component'
import { vmName as name } from '@mycelium/lan'
import * as z from 'zod'

/** The maximum length of a path, as in Linux. */
const PATH_LENGTH_MAX = 4_096

const owner = z.lazy(() =>
  z.string().regex(/^[\w.][\w.-]{0,254}$/, 'is not a valid name of a service or a volume'),
)
const path = z.lazy(() => z.string().min(1).max(PATH_LENGTH_MAX))
/** A path in the service or the volume `owner`. */
const place = z.lazy(() => z.object({ name, kind: z.enum(['service', 'volume']), owner, path }))
const nothing = z.lazy(() => z.object({}))
/** An `OriginalFile`. Its path stays within the directory to which it is written. */
export const originalFile = z.lazy(() =>
  z.object({ path: z.string().regex(/^(?!\/|(?:.*\/)?\.\.(?:\/|$)).+$/), text: z.string() }),
)

const DATA = {
  where: 'daemon',
  authority: 'admin',
  isStreamed: true,
  isAudited: true,
  auditedFields: ['name', 'direction', 'kind', 'owner', 'path', 'volume'],
} as const

export const DATA_COMMANDS = {
  'project.copy': {
    ...DATA,
    summary: 'Copy files into or out of a project, as a tar archive',
    access: { role: 'admin', on: { field: 'name' } },
    input: z.lazy(() =>
      place.unwrap().extend({
        direction: z.enum(['in', 'out']),
        /** For `out`: true copies the target of a symlink at `path`. */
        followsLink: z.boolean().default(false),
        /** For `in`: what the caller sends, and the last segment of its path. */
        source: z
          .object({ kind: z.enum(['file', 'directory', 'archive']), name: path })
          .default({ kind: 'archive', name: '.' }),
      }),
    ),
    output: nothing,
  },
  'project.files': {
    ...DATA,
    summary: 'List files in a volume or a bind mount of a project',
    access: { role: 'admin', on: { field: 'name' } },
    input: place,
    output: z.lazy(() => {
      const numbers = { uid: z.int(), gid: z.int(), bytes: z.int(), mtime: z.int() }
      const entry = z.object({ name: z.string(), mode: z.string(), ...numbers })
      return z.object({ entries: z.array(entry), omitted: z.int() })
    }),
  },
  'project.remove-files': {
    ...DATA,
    summary: 'Remove files from a volume or a bind mount of a project',
    access: { role: 'admin', on: { field: 'name' } },
    input: z.lazy(() =>
      place.unwrap().extend({
        isRecursive: z.boolean().default(false),
        /** If true, a directory on a share is left, and the result has `isSpared`. */
        sparesShares: z.boolean().optional(),
      }),
    ),
    output: z.lazy(() => z.object({ isSpared: z.boolean().optional() })),
  },
  'project.volumes': {
    ...DATA,
    summary: "List a project's volumes with their sizes and users",
    access: { role: 'operate', on: { field: 'name' } },
    authority: 'operate',
    input: z.lazy(() => z.object({ name })),
    output: z.lazy(() => {
      const users = z.array(z.object({ service: z.string(), path: z.string() }))
      const volume = z.object({ name: z.string(), bytes: z.int().optional(), users })
      return z.object({ volumes: z.array(volume) })
    }),
  },
  'project.remove-volume': {
    ...DATA,
    summary: 'Delete a volume of a project that no service uses',
    access: { role: 'admin', on: { field: 'name' } },
    input: z.lazy(() => z.object({ name, volume: owner })),
    output: z.lazy(() => z.object({ volume: z.string() })),
  },
  'project.passwords': {
    ...DATA,
    summary: "Show the passwords that a project's guest has recorded",
    access: { role: 'admin', on: { field: 'name' } },
    input: z.lazy(() => z.object({ name })),
    output: z.lazy(() => z.object({ passwords: z.record(z.string(), z.string()) })),
  },
  'project.file': {
    ...DATA,
    summary: 'Show the Compose files and env files of the deployed version',
    access: { role: 'admin', on: { field: 'name' } },
    input: z.lazy(() => z.object({ name })),
    output: z.lazy(() =>
      z.object({
        /** The main file comes first. There are none after a deploy by an earlier release. */
        files: z.array(originalFile),
        /** The other entries of the project directory that the deploy has uploaded. */
        uploaded: z.array(z.string()),
      }),
    ),
  },
  'project.deploy-log': {
    ...DATA,
    summary: "Show the output of a project's last deploy",
    access: { role: 'admin', on: { field: 'name' } },
    input: z.lazy(() => z.object({ name })),
    /** `endedAt` is in ms since 1970. It is absent, and there are no lines, if none is kept. */
    output: z.lazy(() => z.object({ lines: z.array(z.string()), endedAt: z.number().optional() })),
  },
} as const satisfies CommandSpecs
