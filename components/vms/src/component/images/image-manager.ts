import { hash } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { NotReadyError, UsageError } from '@mycelium/component'
import { PeerChannel, type PeerChannelDeps } from '@mycelium/component/peers'
import { openPrivateFolder } from '@mycelium/disk'
import {
  type BootImage,
  type DiskFormat,
  GuestImageError,
  type ImageInfo,
  ImageRefusedError,
  type ImageSource,
  type ImageStore,
  type KernelFiles,
  openImageStore,
  type OwnLoaderSource,
} from '@mycelium/images'
import type { AbortOptions, BulkChannel, NodeId } from '@mycelium/interface'
import { toDo } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import { incomingFolder } from '../folders.ts'
import { diskBytesFor } from './boot-files.ts'
import { receiveImage, sendImage } from './image-transfer.ts'
import { isMadeHere, MADE_IMAGES, makeImage } from './made-images.ts'
import type { ImageJobs } from './image-jobs.ts'

const PREFIX = 'image/1/'
/** The name of the system image that is built on demand. */
export const COMPOSE = 'compose'
/** What the names of the images with the firmware for Secure Boot begin with. */
const SECURE_BOOT = 'secure-boot'

/** Identifies an image on all nodes. */
export interface ImageRef {
  readonly name: string
  readonly digest: string
  /** For the built-in system: when its packages were last known to be the newest. */
  readonly checkedAt?: number | undefined
  /** For the built-in system: a hash of the versions of its packages. */
  readonly packages?: string | undefined
}

export interface FoundImage {
  readonly ref: ImageRef
  readonly kernelArguments: string
  /** The initial size of its disk. */
  readonly diskBytes?: number
  /** The least guest memory into which its in-memory files fit, or 0 if unknown. */
  readonly memoryMebibytesMin: number
}

/** An {@link ImageSource} whose files are in {@link incomingFolder}. */
export interface ImportInit extends Pick<OwnLoaderSource, 'boot' | 'diskFormat'> {
  readonly file: string
  /**
   * The name that the user gave for the file.
   * @default its path
   */
  readonly origin?: string
  readonly format: 'container' | 'kernel' | 'disk' | DiskFormat
  /** For a kernel: its initrd, in the same directory. */
  readonly initrdFile?: string
  /**
   * For a kernel: its command line.
   * @default as in {@link ImageSource}
   */
  readonly kernelArguments?: string
  /**
   * For a disk: the device of the root file system.
   * @default '/dev/vda'
   */
  readonly rootDevice?: string
  /**
   * For a container: the free space on a disk for its files. If absent, they are kept in memory.
   */
  readonly spareBytes?: number
}

export const IMAGE_TRANSFERS = new PeerChannel({
  name: PREFIX,
  summary: 'fetch a VM image whose digest it knows',
  callers: 'members',
})

export interface ImageManagerDeps extends PeerChannelDeps {
  readonly making: ImageJobs
}

/** Manages this node's VM images, and exchanges missing ones with other nodes. */
export class ImageManager implements AsyncDisposable {
  readonly #deps: ImageManagerDeps
  readonly #dataFolder: string
  readonly #folder: string
  readonly #stopped = new AbortController()
  readonly #makingSystems = new Serial()
  /** The store is opened on first use, since most nodes have no images. */
  #store: Promise<ImageStore> | undefined
  #opened: ImageStore | undefined
  #serving: Promise<void> = Promise.resolve()

  constructor(deps: ImageManagerDeps, { dataFolder }: { readonly dataFolder: string }) {
    this.#deps = deps
    this.#dataFolder = dataFolder
    this.#folder = join(dataFolder, 'images')
  }

  start(): void {
    const give = (channel: BulkChannel): Promise<void> =>
      this.#give(channel).catch((error: unknown) => {
        const fields = { to: channel.remote, error: String(error) }
        this.#deps.logger.log('info', 'image not sent', fields)
        throw error
      })
    this.#serving = IMAGE_TRANSFERS.serve(this.#deps, give, this.#stopped.signal)
  }

  /**
   * Returns the image with this name, after building it if it is a built-in one. Rejects if the
   * build fails.
   */
  async find(name: string, options: AbortOptions = {}): Promise<FoundImage> {
    const store = await this.#open()
    const known = store.listImages().find((image) => image.name === name)
    const { digest } = known ?? (await this.#make(store, name, options))
    const { diskPath, kernelArguments } = await store.openImage(name)
    const found = {
      ref: { name, digest },
      kernelArguments,
      memoryMebibytesMin: (await store.leastMemoryOf(name)) / 2 ** 20,
    }
    if (diskPath === undefined) return found
    const diskBytes = diskBytesFor(found, (await stat(diskPath)).size)
    return diskBytes === undefined ? found : { ...found, diskBytes }
  }

  /**
   * Like {@link find}, for a system disk. `renew` rebuilds a built-in one from the newest packages.
   */
  async findSystem(
    name: string,
    init: AbortOptions & { readonly renew?: true },
  ): Promise<FoundImage> {
    const made =
      name === COMPOSE ? await this.#makingSystems.run(() => this.#makeSystem(init)) : { name }
    const found = await this.find(made.name, init)
    if (found.diskBytes === undefined) throw new UsageError(`${name} has no disk with a system`)
    return { ...found, ref: { ...found.ref, ...made, name } }
  }

  /**
   * Builds the system image.
   * @returns its age and its name in the store, which differs per build, as VMs keep theirs
   */
  async #makeSystem({
    signal,
    renew,
  }: AbortOptions & { readonly renew?: true }): Promise<Omit<ImageRef, 'digest'>> {
    const { prepareComposeGuest } = await import('./guest-makers.ts')
    const options = signal && { signal }
    const { checkedAt, packages, ...guest } = await this.#deps.making.prepare(COMPOSE, (init) =>
      prepareComposeGuest({ ...init, ...options, ...(renew && { renew }) }),
    )
    const { mtimeMs } = await stat(guest.systemDiskPath)
    const name = `${COMPOSE}-${hash('sha256', JSON.stringify([guest, mtimeMs])).slice(0, 12)}`
    const store = await this.#open()
    if (!store.listImages().some((image) => image.name === name)) {
      await store.importImage(name, sourceOf({ ...guest, diskPath: guest.systemDiskPath }), options)
    }
    return { name, checkedAt, packages }
  }

  /** Returns UEFI with Secure Boot as an image, after downloading it if it is not cached. */
  async findSecureFirmware({ signal }: AbortOptions): Promise<ImageRef> {
    const { prepareFirmware } = await import('./guest-makers.ts')
    const options = signal && { signal }
    return await this.#makingSystems.run(async () => {
      const files = await this.#deps.making.prepare(SECURE_BOOT, (init) =>
        prepareFirmware('secure-uefi', { ...init, ...options }),
      )
      const both = [await readFile(files.kernelPath), await readFile(files.initrdPath)]
      const name = `${SECURE_BOOT}-${hash('sha256', Buffer.concat(both)).slice(0, 12)}`
      const store = await this.#open()
      const source = sourceOf({ ...files, kernelArguments: '' })
      const known = store.listImages().find((image) => image.name === name)
      const { digest } = known ?? (await store.importImage(name, source, options))
      return { name, digest }
    })
  }

  /** Rejects with `ERR_NODE_NOT_READY` if this machine has neither the system nor apt. */
  async #checkSystem(): Promise<undefined> {
    const { prepareComposeGuest, probeApt } = await import('./guest-makers.ts')
    try {
      await probeApt().catch(() => prepareComposeGuest({ renew: false }))
    } catch (error) {
      if (!(error instanceof GuestImageError)) throw error
      throw new NotReadyError(`this node cannot create it: ${error.reason}`, { remedy: error.fix })
    }
  }

  /** Like {@link find}, but returns undefined instead of building a built-in image. */
  async findMade(
    name: string,
    { systemDisk }: { readonly systemDisk?: boolean | undefined } = {},
  ): Promise<FoundImage | undefined> {
    if (systemDisk && name === COMPOSE) return await this.#checkSystem()
    const store = await this.#open()
    const isThere = store.listImages().some((image) => image.name === name)
    if (!isThere && !isMadeHere(name)) throw missing(store, name)
    return isThere ? await this.find(name) : undefined
  }

  async #make(store: ImageStore, name: string, { signal }: AbortOptions): Promise<ImageInfo> {
    if (!isMadeHere(name)) throw missing(store, name)
    const guest = await this.#deps.making.prepare(name, (init) =>
      makeImage(name, { ...init, ...(signal && { signal }) }),
    )
    return await store.importImage(name, sourceOf(guest))
  }

  /**
   * Imports an image, and removes the incoming files in any case. Rejects like
   * `ImageStore.importImage`.
   */
  async import(name: string, init: ImportInit, { signal }: AbortOptions = {}): Promise<ImageInfo> {
    const incoming = incomingFolder(this.#dataFolder)
    try {
      const store = await this.#open()
      const source = await importedFrom(incoming, init)
      return await store.importImage(name, source, signal ? { signal } : {})
    } catch (error) {
      throw error instanceof ImageRefusedError ? inUsersWords(error, init) : error
    } finally {
      for (const file of [init.file, init.initrdFile]) {
        if (file !== undefined) await rm(join(incoming, file), { recursive: true, force: true })
      }
    }
  }

  async list(): Promise<readonly ImageInfo[]> {
    return (await this.#open()).listImages()
  }

  async remove(name: string): Promise<void> {
    await (await this.#open()).removeImage(name)
  }

  /** Returns when this node got the image, if it has it and has opened its store. */
  importedAt({ digest }: ImageRef): number | undefined {
    return this.#opened?.listImages().find((image) => image.digest === digest)?.importedAt
  }

  /** Whether all of its files are here. Never rejects. */
  async has({ digest }: ImageRef): Promise<boolean> {
    const store = await this.#open().catch(() => undefined)
    return store !== undefined && (await openByDigest(store, digest)) !== undefined
  }

  /** Returns the image's local files, after fetching them from one of `nodes` if necessary. */
  async ensure(
    { name, digest }: ImageRef,
    nodes: readonly NodeId[],
    { signal }: { readonly signal: AbortSignal },
  ): Promise<BootImage> {
    const store = await this.#open()
    const local = await openByDigest(store, digest)
    if (local) return local
    for (const node of nodes) {
      try {
        await using channel = await this.#deps.channels.open(node, PREFIX + digest, { signal })
        await this.add(digest, (folder) => receiveImage(channel, folder), signal)
        break
      } catch (error) {
        signal.throwIfAborted()
        const { logger } = this.#deps
        logger.log('info', 'image not fetched', { image: name, node, error: String(error) })
      }
    }
    // Another call may have fetched it meanwhile.
    const found = await openByDigest(store, digest)
    if (found === undefined) throw new NotReadyError(`no node has the image ${name}`)
    return found
  }

  /**
   * Adds the image with this digest, unless it is here.
   * @param write - writes its files to an empty directory
   */
  async add(
    digest: string,
    write: (folder: string) => Promise<BootImage>,
    signal: AbortSignal,
  ): Promise<void> {
    const store = await this.#open()
    if (await openByDigest(store, digest)) return
    const folder = await mkdtemp(join(await openPrivateFolder(this.#folder), 'fetched-'))
    try {
      const name = `network-${digest.slice(0, 32)}`
      const image = await store.importImage(name, sourceOf(await write(folder)), { signal })
      if (image.digest === digest) return
      await store.removeImage(name)
      throw new NotReadyError('the files that arrived are those of another image')
    } finally {
      await rm(folder, { recursive: true, force: true })
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await this.#serving
    const store = await this.#store?.catch(() => undefined)
    this.#opened = undefined
    await store?.stop()
  }

  async #open(): Promise<ImageStore> {
    this.#store ??= openImageStore({ folder: this.#folder }).catch((error: unknown) => {
      this.#store = undefined // retry later, since a full disk may be cleared
      throw error
    })
    return (this.#opened = await this.#store)
  }

  async #give(channel: BulkChannel): Promise<void> {
    const store = await this.#open()
    const digest = channel.purpose.slice(PREFIX.length)
    const image = await openByDigest(store, digest)
    if (image) await sendImage(image, channel)
    await channel.close()
  }
}

/** Returns undefined if there is no such image, or one of its files is missing. */
async function openByDigest(store: ImageStore, digest: string): Promise<BootImage | undefined> {
  const image = store.listImages().find((one) => one.digest === digest)
  return image && (await store.openImage(image.name).catch(() => undefined))
}

function missing(store: ImageStore, name: string): UsageError {
  const names = [...MADE_IMAGES, ...store.listImages().map((image) => image.name)]
  return new UsageError(`there is no image ${name}; there are ${[...new Set(names)].join(', ')}`)
}

/** Rewrites the error to name the user's file instead of its copy, and to suggest an option. */
function inUsersWords(error: ImageRefusedError, { origin, boot }: ImportInit): ImageRefusedError {
  const { path, reason, hint, cause } = error
  const option =
    hint && ('format' in hint ? `--format ${hint.format}` : `--root ${hint.rootDevice}`)
  const fix = option && `give ${option}${boot ? ' without --boot' : ''}`
  return new ImageRefusedError(origin ?? path, toDo(reason, fix), { cause })
}

/** @throws {UsageError} a kernel has no initrd, or `boot` would have no effect */
async function importedFrom(folder: string, init: ImportInit): Promise<ImageSource> {
  const { format, initrdFile, kernelArguments, spareBytes, rootDevice, boot, diskFormat } = init
  if (boot && format !== 'disk') throw new UsageError('boot needs the format disk')
  const path = join(folder, init.file)
  switch (format) {
    case 'container':
      return {
        format,
        archivePath: path,
        ...(spareBytes !== undefined && { disk: { spareBytes } }),
      }
    case 'kernel': {
      if (initrdFile === undefined) throw new UsageError('a kernel needs an initrd')
      const initrdPath = join(folder, initrdFile)
      const given = kernelArguments === undefined ? {} : { kernelArguments }
      return { format, kernelPath: path, initrdPath, ...given }
    }
    case 'disk': {
      const [diskPath = path, ...extentPaths] = (await readdir(path)).map((_, index) =>
        join(path, `${index}`),
      )
      return {
        format,
        diskPath,
        extentPaths,
        ...(boot && { boot }),
        ...(diskFormat && { diskFormat }),
      }
    }
    case 'raw':
    case 'qcow2':
      return { format, diskPath: path, ...(rootDevice !== undefined && { rootDevice }) }
  }
}

/** Returns the import source for a guest that was built here or fetched from another node. */
function sourceOf(guest: KernelFiles & { readonly diskPath?: string }): ImageSource {
  const { kernelPath, initrdPath, kernelArguments, diskPath } = guest
  const kernel = { kernelPath, initrdPath, kernelArguments }
  return diskPath === undefined
    ? { format: 'kernel', ...kernel }
    : { format: 'raw', diskPath, kernel }
}
