/** The two JSON files at the start of an archive. */
import { createHash } from 'node:crypto'
import * as z from 'zod'
import { examine } from '../commands/complaint.ts'
import { VERSION } from '../core/versions.ts'
import { UsageError } from '../errors.ts'

export const MANIFEST_FILE = 'manifest.json'
export const SIGNATURES_FILE = 'signatures.json'
/** The size limit of all files of an archive together. Node for two architectures fits. */
export const ARCHIVE_BYTES_MAX: number = 512 * 2 ** 20
/** The size limit of each of the two JSON files. */
export const HEAD_BYTES_MAX: number = 2 * 2 ** 20
const FILES_MAX = 4_096
const SIGNATURES_MAX = 16

export interface ArchiveFile {
  /** A relative path with `/` between its names. */
  readonly path: string
  readonly bytes: number
  readonly sha256: string
  readonly isExecutable: boolean
}

export interface Manifest {
  readonly format: 1
  readonly kind: 'release' | 'component'
  readonly name: string
  readonly version: string
  /** The files, in the order of their paths and of the archive. */
  readonly files: readonly ArchiveFile[]
}

/** What an archive says about itself. Nothing of it is trusted before `checkSignatures`. */
export interface ArchiveHead {
  /** The SHA-256 of `text` in hex. A further signature does not change it. */
  readonly id: string
  readonly manifest: Manifest
  /** The manifest as it is stored and signed. */
  readonly text: string
  /** The signatures in hex, by public key. */
  readonly signatures: Readonly<Record<string, string>>
}

const isSafePath = (path: string): boolean =>
  ![MANIFEST_FILE, SIGNATURES_FILE].includes(path) &&
  path.split('/').every((name) => /^[ -~]{1,255}$/.test(name) && !/^\.\.?$/.test(name))

// The objects are loose, so that a later version can add fields.
const manifestSchema = z.looseObject({
  format: z.literal(1, 'is of a later version: upgrade to a release in between first'),
  kind: z.enum(['release', 'component']),
  name: z.string().regex(/^[a-z][a-z0-9-]{0,31}$/, 'must be 1 to 32 of a-z, 0-9 and -'),
  version: z.string().regex(VERSION, 'must be like 1.4.0 or 1.4.0-rc.1'),
  files: z
    .array(
      z.looseObject({
        path: z.string().max(1_024).refine(isSafePath, 'must be a relative path in ASCII'),
        bytes: z.int().min(0),
        sha256: z.string().regex(/^[0-9a-f]{64}$/),
        isExecutable: z.boolean(),
      }),
    )
    .max(FILES_MAX, `must be at most ${FILES_MAX}`)
    .refine(
      (files) => files.every(({ path }, at) => (files[at - 1]?.path ?? '') < path),
      'must be in the order of their paths',
    )
    .refine(
      (files) => files.reduce((sum, { bytes }) => sum + bytes, 0) <= ARCHIVE_BYTES_MAX,
      `must have at most ${ARCHIVE_BYTES_MAX / 2 ** 20} MiB together`,
    ),
})
const signaturesSchema = z
  .record(z.string().max(128), z.string().max(256))
  .refine((all) => Object.keys(all).length <= SIGNATURES_MAX, `must be at most ${SIGNATURES_MAX}`)

/** Validates the texts of the two JSON files. Throws `UsageError`. */
export function parseHead(text: string, signatures: string): ArchiveHead {
  return {
    id: createHash('sha256').update(text).digest('hex'),
    manifest: parse(MANIFEST_FILE, manifestSchema, text),
    text,
    signatures: parse(SIGNATURES_FILE, signaturesSchema, signatures),
  }
}

function parse<Value>(name: string, schema: z.ZodType<Value>, text: string): Value {
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch (cause) {
    throw new UsageError(`its ${name} is damaged`, { cause })
  }
  const { complaint } = examine(schema, json)
  if (complaint !== undefined) throw new UsageError(`its ${name} is not valid: ${complaint}`)
  return json as Value
}
