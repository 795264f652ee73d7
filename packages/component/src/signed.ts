/**
 * Signed archives, in which releases and components travel between machines. An archive is a tar
 * file with a manifest, signatures of the manifest, and the files whose hashes the manifest lists.
 *
 * @packageDocumentation
 */
export { type Archive, archiveOf, readArchive } from './signed/archive.ts'
export { describeFolder, openFolder, unpack, verifyFolder } from './signed/folder.ts'
export { checkSignatures, createKey, publicKeyIn, withSignature } from './signed/keys.ts'
export {
  ARCHIVE_BYTES_MAX,
  type ArchiveFile,
  type ArchiveHead,
  type Manifest,
} from './signed/manifest.ts'
export { inScratch, readKey, writeArchive } from './signed/packing.ts'
