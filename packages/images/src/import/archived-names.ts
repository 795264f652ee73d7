import { stat } from 'node:fs/promises'
import type { AbortOptions } from '@mycelium/interface'
import { packingOf } from '../core/marks.ts'
import { Refusal } from '../core/refusal.ts'
import { TarReader } from '../core/tar.ts'
import { ImageRefusedError } from '../errors.ts'
import { archivedName, NO_IMAGE } from './archive.ts'
import { readHead, readPart } from './file-part.ts'
import { unpacked } from './unpack.ts'

/** The maximum size of `manifest.json`. Each image takes a few kilobytes. */
const MANIFEST_BYTES_MAX = 4_194_304

/**
 * Returns the names that `docker load` would give the images in an archive, which may be
 * compressed: their tags, or the digest of an untagged image. It writes nothing.
 *
 * Rejects with `ERR_IMAGES_REFUSED` if the archive is truncated or not from `docker save`.
 */
export async function listArchivedImages(
  path: string,
  { signal }: AbortOptions = {},
): Promise<string[]> {
  try {
    const found = await stat(path)
    if (!found.isFile()) throw new Refusal('it is not a file')
    const packed = readPart({ path, start: 0, bytes: found.size })
    const form = { packing: packingOf(await readHead(path)), what: 'it' }
    const reader = new TarReader()
    let manifest = ''
    let isManifest = false
    for await (const chunk of unpacked(packed, form, signal ? { signal } : {})) {
      for (const part of reader.push(chunk)) {
        if (part.type === 'entry') isManifest = archivedName(part.entry.path) === 'manifest.json'
        else if (isManifest) manifest += Buffer.from(part.bytes).toString()
        if (manifest.length > MANIFEST_BYTES_MAX) throw new Refusal('its manifest.json is too long')
      }
    }
    reader.end('optional')
    return namesIn(manifest)
  } catch (cause) {
    if (!(cause instanceof Refusal)) throw cause
    throw new ImageRefusedError(path, cause.message, { cause })
  }
}

function namesIn(manifest: string): string[] {
  try {
    const images = JSON.parse(manifest) as { Config: string; RepoTags?: unknown[] | null }[]
    return images.flatMap(({ Config: config, RepoTags: tags }) =>
      tags?.length ? tags.map(String) : `sha256:${config.replaceAll(/^.*[/:]|\.json$/g, '')}`,
    )
  } catch (cause) {
    throw new Refusal(`it has no manifest.json that lists images: ${NO_IMAGE}`, { cause })
  }
}
