/** The directory `snapshots` of a volume. */
import { readdir, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import {
  createWholeFile,
  openPrivateFile,
  openPrivateFolder,
  readPrivateFile,
  removeFile,
  replaceFile,
} from '@mycelium/disk'
import { createStoredFile, type StoredFile } from '../stored-file.ts'
import { type Catalog, decodeCatalog, encodeCatalog } from './catalog.ts'

const CATALOG = 'catalog.json'
const CATALOG_BYTES_MAX = 2 ** 20

/** The file operations that snapshots need. Each change is atomic, and durable when it resolves. */
export interface SnapshotFiles {
  readCatalog(): Promise<Catalog | undefined>
  writeCatalog(catalog: Catalog): Promise<void>
  /** Returns the names of all files except the catalog. */
  list(): Promise<readonly string[]>
  /** Creates an empty file, or replaces an existing one. */
  create(name: string): Promise<StoredFile>
  open(name: string): Promise<StoredFile | undefined>
  remove(name: string): Promise<void>
  /** Returns the free space of their file system. */
  freeBytes(): Promise<number>
}

/** Returns the files of a volume's snapshots. Their directory is created with the first one. */
export function snapshotFilesIn(volumeFolder: string): SnapshotFiles {
  const folder = join(volumeFolder, 'snapshots')
  const catalogPath = join(folder, CATALOG)
  return {
    readCatalog: async () => {
      const bytes = await readPrivateFile(catalogPath, CATALOG_BYTES_MAX)
      return bytes && decodeCatalog(catalogPath, bytes)
    },
    writeCatalog: (catalog) => replaceFile(catalogPath, encodeCatalog(catalog)),
    list: async () => (await readdir(folder)).filter((name) => name !== CATALOG),
    create: async (name) => {
      await openPrivateFolder(folder)
      return createStoredFile(await createWholeFile(join(folder, name), new Uint8Array()))
    },
    open: async (name) => {
      const file = await openPrivateFile(join(folder, name), { access: 'write' })
      return file && createStoredFile(file)
    },
    remove: (name) => removeFile(join(folder, name)),
    freeBytes: () => statfs(folder).then(({ bavail, bsize }) => bavail * bsize),
  }
}
