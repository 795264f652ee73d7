import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { chmod, mkdtemp, open, readdir, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import {
  lockFolder,
  makeFolders,
  openPrivateFolder,
  readPrivateFile,
  replaceFile,
  syncFolder,
} from '@mycelium/disk'
import type { AbortOptions } from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import { type OwnLoader, ownLoaderOf } from '../core/own-loader.ts'
import { Refusal } from '../core/refusal.ts'
import {
  filesOf,
  IMAGES_MAX,
  MANIFEST_BYTES_MAX,
  readManifest,
  type StoredFile,
  type StoredImage,
  type StoreManifest,
  writeManifest,
} from '../core/store-manifest.ts'
import { leastMemoryBytes, UnpackedSize } from '../core/unpacked-size.ts'
import {
  ImageExistsError,
  ImageMissingError,
  ImageRefusedError,
  StoreClosedError,
  StoreDamagedError,
  StoreFullError,
  StoreLockedError,
} from '../errors.ts'
import { openBuildContext, type GuestImageInit } from '../guest/build-context.ts'
import { importSource, type ImageSource, sourcePath } from '../import/source.ts'
import { storedBytesOf } from '../import/sparse.ts'
import { type DiskFindings, type ImportedImage, measure } from '../import/workspace.ts'

/** The files that a VM boots from. Never write to them, because other images may share them. */
export interface BootImage {
  readonly kernelPath: string
  readonly initrdPath: string
  /** The disk, always in raw format. A VM that writes needs a copy or an overlay. */
  readonly diskPath?: string
  /** The kernel's command line. */
  readonly kernelArguments: string
}

export interface ImageInfo {
  readonly name: string
  /** A SHA-256 in hexadecimal. Images with the same digest boot identically. */
  readonly digest: string
  /** The total size of its files, some of which other images may share. */
  readonly bytes: number
  readonly hasDisk: boolean
  /** Absent if the image has a kernel. */
  readonly ownLoader?: OwnLoader
  /** Present only in the result of an import of the format `disk`. */
  readonly findings?: DiskFindings
  /** Milliseconds since 1970. */
  readonly importedAt: number
}

export interface ImageStoreInit {
  /** A directory that only this user can access. It is created if it is missing. */
  readonly folder: string
  /**
   * The maximum total size of all images, without the holes of their disks. An import needs as
   * much again while it runs.
   *
   * @default 64 GiB
   */
  readonly quotaBytes?: number
  /** The options for getting a kernel for images that have none. */
  readonly guest?: Omit<GuestImageInit, 'signal'>
}

/** A directory of images. Changes are serialized and atomic. */
export interface ImageStore extends AsyncDisposable {
  /**
   * Imports an image, and replaces one of the same name only if a file of it is missing. Rejects
   * with `ERR_IMAGES_REFUSED`, `ERR_IMAGES_EXISTS`, `ERR_IMAGES_FULL` or the error of a guest
   * build.
   *
   * @param name - at most 64 letters, digits, `.`, `_` and `-`
   */
  importImage(name: string, source: ImageSource, options?: AbortOptions): Promise<ImageInfo>
  listImages(): readonly ImageInfo[]
  /**
   * Removes an image. A VM that has its files open keeps running. Rejects with
   * `ERR_IMAGES_MISSING`.
   */
  removeImage(name: string): Promise<void>
  /** Returns an image's files. Rejects with `ERR_IMAGES_MISSING` or `ERR_IMAGES_DAMAGED`. */
  openImage(name: string): Promise<BootImage>
  /**
   * Returns the minimum guest memory for an image's in-memory files, in bytes, or 0 if its
   * initramfs has an unknown format. It reads the whole initramfs. Rejects like `openImage`.
   */
  leastMemoryOf(name: string): Promise<number>
  /** Waits for pending changes and unlocks the store. It is idempotent. */
  stop(): Promise<void>
}

export const QUOTA_BYTES_DEFAULT: number = 64 * 2 ** 30
const LOCK_PURPOSE = 'mycelium-images'
const MANIFEST = 'manifest.json'
const FILES = 'files'
const WORK = 'work'

/**
 * Opens a directory of images and locks it until the store is stopped.
 *
 * Rejects with `ERR_IMAGES_LOCKED`, `ERR_IMAGES_DAMAGED` or `ERR_DISK_UNSAFE_PATH`.
 */
export async function openImageStore(init: ImageStoreInit): Promise<ImageStore> {
  const { quotaBytes = QUOTA_BYTES_DEFAULT, guest = {} } = init
  if (!Number.isSafeInteger(quotaBytes) || quotaBytes < 1) {
    throw new RangeError(`quotaBytes must be a whole number of at least 1, got ${quotaBytes}`)
  }
  const folder = await openPrivateFolder(init.folder)
  const release = await lockFolder(folder, LOCK_PURPOSE)
  if (!release) throw new StoreLockedError(folder)
  try {
    const path = join(folder, MANIFEST)
    const content = await readPrivateFile(path, MANIFEST_BYTES_MAX)
    const images = content ? readManifest(content) : new Map<string, StoredImage>()
    if (!images) throw new StoreDamagedError(path)
    const store = new FolderStore({ folder, quotaBytes, guest, release }, images)
    await store.sweep()
    return store
  } catch (error) {
    await release()
    throw error
  }
}

interface StoreParts extends Required<ImageStoreInit> {
  readonly release: () => Promise<void>
}

class FolderStore implements ImageStore {
  readonly #parts: StoreParts
  #images: StoreManifest
  /** Serializes changes. */
  readonly #serial = new Serial()
  #stopped: Promise<void> | undefined

  constructor(parts: StoreParts, images: StoreManifest) {
    this.#parts = parts
    this.#images = images
  }

  async importImage(
    name: string,
    source: ImageSource,
    options: AbortOptions = {},
  ): Promise<ImageInfo> {
    if (!/^[\w][\w.-]{0,63}$/.test(name)) {
      const rule = 'letters, digits, ".", "_" and "-", at most 64'
      throw new TypeError(`name must be ${rule}, got ${JSON.stringify(name)}`)
    }
    return await this.#serialized(async () => {
      options.signal?.throwIfAborted()
      const before = this.#images.get(name)
      if (before && (await this.#isWhole(before))) throw new ImageExistsError(name)
      if (!before && this.#images.size === IMAGES_MAX) {
        throw new RangeError(`a store holds at most ${IMAGES_MAX} images`)
      }
      await this.#makeFolders()
      const folder = await mkdtemp(join(this.#parts.folder, WORK, 'import-'))
      try {
        const { findings, ...files } = await this.#import(source, folder, options)
        const image = await this.#store(files, options)
        await this.#write(new Map([...this.#images, [name, image]]))
        return { ...describe(name, image), ...(findings && { findings }) }
      } finally {
        await rm(folder, { recursive: true, force: true })
        await this.sweep()
      }
    })
  }

  listImages(): readonly ImageInfo[] {
    return [...this.#images].map(([name, image]) => describe(name, image))
  }

  async removeImage(name: string): Promise<void> {
    await this.#serialized(async () => {
      const images = new Map(this.#images)
      if (!images.delete(name)) throw new ImageMissingError(name)
      await this.#write(images)
      await this.sweep()
    })
  }

  async openImage(name: string): Promise<BootImage> {
    if (this.#stopped) throw new StoreClosedError()
    const image = this.#images.get(name)
    if (!image) throw new ImageMissingError(name)
    const { kernel, initrd, disk, kernelArguments } = image
    return {
      kernelPath: await this.#check(kernel),
      initrdPath: await this.#check(initrd),
      ...(disk && { diskPath: await this.#check(disk) }),
      kernelArguments,
    }
  }

  async leastMemoryOf(name: string): Promise<number> {
    const { initrdPath } = await this.openImage(name)
    const size = new UnpackedSize()
    let archiveBytes = 0
    const archive = createReadStream(initrdPath)
    archive.on('data', ({ length }) => (archiveBytes += length))
    try {
      await pipeline(archive, createGunzip(), async (chunks: AsyncIterable<Uint8Array>) => {
        for await (const chunk of chunks) size.push(chunk)
      })
    } catch (error) {
      const { code = '' } = error as { readonly code?: string }
      if (code.startsWith('Z_')) return 0
      throw error
    }
    return size.bytes === undefined ? 0 : leastMemoryBytes(size.bytes, archiveBytes)
  }

  async stop(): Promise<void> {
    this.#stopped ??= this.#serial.run(() => this.#parts.release())
    await this.#stopped
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  /** Removes files that no image uses, which are left by crashes and removed images. */
  async sweep(): Promise<void> {
    const { folder } = this.#parts
    await rm(join(folder, WORK), { recursive: true, force: true })
    await this.#makeFolders()
    const known = filesOf(this.#images)
    for (const name of await readdir(join(folder, FILES))) {
      if (!known.has(name)) await rm(join(folder, FILES, name), { force: true })
    }
  }

  /** Creates the store's directories, which may have been removed while it was open. */
  async #makeFolders(): Promise<void> {
    const folder = await openPrivateFolder(this.#parts.folder)
    for (const name of [WORK, FILES]) await makeFolders(join(folder, name), 0o777)
  }

  async #isWhole(image: StoredImage): Promise<boolean> {
    const files = [...filesOf(new Map([['', image]])).values()]
    const checks = await Promise.allSettled(files.map((file) => this.#check(file)))
    return checks.every(({ status }) => status === 'fulfilled')
  }

  async #serialized<Value>(change: () => Promise<Value>): Promise<Value> {
    if (this.#stopped) throw new StoreClosedError()
    return await this.#serial.run(change)
  }

  async #freeBytes(): Promise<number> {
    const disks = new Set([...this.#images.values()].map(({ disk }) => disk?.digest))
    let free = this.#parts.quotaBytes
    for (const { digest, bytes } of filesOf(this.#images).values()) {
      // A missing disk takes no space.
      free -= disks.has(digest) ? await storedBytesOf(this.#pathOf(digest)).catch(() => 0) : bytes
    }
    return free
  }

  async #import(
    source: ImageSource,
    folder: string,
    { signal }: AbortOptions,
  ): Promise<ImportedImage> {
    const options = signal && { signal }
    await using build = await openBuildContext({ ...this.#parts.guest, ...options })
    const freeBytes = await this.#freeBytes()
    try {
      return await importSource(source, { folder, freeBytes, build, ...options })
    } catch (cause) {
      signal?.throwIfAborted()
      if (!(cause instanceof Refusal)) throw cause
      throw new ImageRefusedError(sourcePath(source), cause.message, { cause })
    }
  }

  async #store(
    { kernelArguments, ...paths }: ImportedImage,
    options: AbortOptions,
  ): Promise<StoredImage> {
    const kernel = await measure(paths.kernelPath)
    const initrd = await measure(paths.initrdPath)
    const disk = paths.diskPath === undefined ? undefined : await measure(paths.diskPath, options)
    const diskBytes = paths.diskPath === undefined ? 0 : await storedBytesOf(paths.diskPath)
    const known = filesOf(this.#images)
    const image = { kernel, initrd, ...(disk && { disk }), kernelArguments, importedAt: Date.now() }
    const added = [...filesOf(new Map([['', image]])).values()]
      .filter(({ digest }) => !known.has(digest))
      .reduce((sum, file) => sum + (file === disk ? diskBytes : file.bytes), 0)
    const freeBytes = await this.#freeBytes()
    if (added > freeBytes) throw new StoreFullError({ neededBytes: added, freeBytes })
    await this.#keep(paths.kernelPath, kernel)
    await this.#keep(paths.initrdPath, initrd)
    if (paths.diskPath !== undefined && disk) await this.#keep(paths.diskPath, disk)
    await syncFolder(join(this.#parts.folder, FILES))
    return image
  }

  async #keep(path: string, { digest }: StoredFile): Promise<void> {
    // QEMU opens it as another user through a descriptor. The directory keeps everyone else out.
    await chmod(path, 0o444)
    const file = await open(path)
    await file.sync().finally(() => file.close())
    await rename(path, this.#pathOf(digest))
  }

  async #write(images: StoreManifest): Promise<void> {
    await replaceFile(join(this.#parts.folder, MANIFEST), writeManifest(images))
    this.#images = images
  }

  #pathOf(digest: string): string {
    return join(this.#parts.folder, FILES, digest)
  }

  /** Checks only a file's size, because hashing a disk would take longer than booting it. */
  async #check({ digest, bytes }: StoredFile): Promise<string> {
    const path = this.#pathOf(digest)
    const found = await stat(path).catch(() => undefined)
    if (found?.size !== bytes) throw new StoreDamagedError(path)
    return path
  }
}

function describe(name: string, image: StoredImage): ImageInfo {
  const files = [...filesOf(new Map([[name, image]])).values()]
  const ownLoader = ownLoaderOf(image)
  return {
    name,
    digest: digestOf(image),
    bytes: files.reduce((sum, { bytes }) => sum + bytes, 0),
    hasDisk: image.disk !== undefined,
    ...(ownLoader && { ownLoader }),
    importedAt: image.importedAt,
  }
}

function digestOf({ kernel, initrd, disk, kernelArguments }: StoredImage): string {
  const parts = [kernel.digest, initrd.digest, disk?.digest ?? '', kernelArguments]
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex')
}
