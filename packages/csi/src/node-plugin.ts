import { once } from 'node:events'
import { chmod, mkdir, rm } from 'node:fs/promises'
import { createServer, type Socket } from 'node:net'
import { dirname, resolve } from 'node:path'
import { openPrivateFolder } from '@mycelium/disk'
import { type Methods, serveGrpc, unary } from '@mycelium/grpc'
import { messageOf } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import { DRIVER } from './constants.ts'
import type { KubeletInit, NodePlugin } from './driver-types.ts'
import { Nothing, Registered, Registration } from './messages.ts'
import { Mounts, type MountsInit } from './mounts.ts'
import { nodeService } from './node-service.ts'
import { KeyedMutex } from './keyed-mutex.ts'

export interface NodePluginInit extends KubeletInit, MountsInit {}

/** The maximum length of a Unix socket path. */
const SOCKET_BYTES_MAX = 107
/** The delay between a refused registration and the next attempt. */
const REGISTER_AGAIN_MS = 2_000

export class KubeletPlugin implements NodePlugin {
  readonly #init: NodePluginInit
  readonly #mounts: Mounts
  readonly #endpoint: string
  /** The registration socket. The kubelet calls every socket that appears in its directory. */
  readonly #registration: string
  readonly #serial = new Serial()
  readonly #mutex = new KeyedMutex()
  #servers: AsyncDisposableStack | undefined
  #registrationServer: AsyncDisposable | undefined
  #retry: NodeJS.Timeout | undefined
  #trouble: string | undefined = 'it is stopped'

  constructor(init: NodePluginInit) {
    const { kubeletFolder = '/var/lib/kubelet' } = init
    this.#init = init
    this.#mounts = new Mounts(init)
    this.#endpoint = resolve(kubeletFolder, 'plugins/mycelium/csi.sock')
    this.#registration = resolve(kubeletFolder, 'plugins_registry/mycelium.sock')
    if (Buffer.byteLength(this.#registration) > SOCKET_BYTES_MAX)
      throw new RangeError(`kubeletFolder is too long for a socket in it, got ${kubeletFolder}`)
  }

  start(): Promise<void> {
    return this.#serial.run(async () => {
      if (this.#servers) return
      await using servers = new AsyncDisposableStack()
      await openPrivateFolder(this.#init.folder)
      this.#trouble = 'no kubelet has asked for it yet'
      servers.use(
        await listen(this.#endpoint, nodeService(this.#mounts, this.#mutex, this.#init.nodeName)),
      )
      await this.#register()
      this.#servers = servers.move()
    })
  }

  status(): { readonly trouble: string | undefined } {
    return { trouble: this.#trouble }
  }

  staged(): Promise<readonly string[]> {
    return this.#mounts.list()
  }

  stop(): Promise<void> {
    return this.#serial.run(async () => {
      await this.#unregister()
      await this.#servers?.disposeAsync()
      this.#servers = undefined
      this.#trouble = 'it is stopped'
    })
  }

  async releaseAll({ isOrderly = false } = {}): Promise<void> {
    const release = (name: string): Promise<void> => this.#mounts.release(name, { force: true })
    const { busy } = this.#mutex
    const releases = [...new Set([...busy, ...(await this.#mounts.list())])].map(async (name) => {
      // A call in progress may block on the volume until it is forced off, or may still mount it.
      if (busy.includes(name)) await release(name).catch(() => {})
      await this.#mutex.take(name, () =>
        isOrderly
          ? this.#mounts.release(name, { force: false }).catch(() => release(name))
          : release(name),
      )
    })
    await Promise.allSettled(releases)
    await Promise.all(releases)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  async #register(): Promise<void> {
    await this.#unregister()
    this.#registrationServer = await listen(this.#registration, this.#registrar())
  }

  async #unregister(): Promise<void> {
    clearTimeout(this.#retry)
    await this.#registrationServer?.[Symbol.asyncDispose]()
    this.#registrationServer = undefined
  }

  /** A kubelet refuses a plugin while its Node is missing, and only retries with a new socket. */
  #registerLater(): void {
    const register = async (): Promise<void> => {
      try {
        if (this.#servers) await this.#register()
      } catch (error) {
        this.#trouble = `it cannot register: ${messageOf(error)}`
        this.#registerLater()
      }
    }
    this.#retry = setTimeout(() => void this.#serial.run(register), REGISTER_AGAIN_MS)
  }

  #registrar(): Methods {
    const service = '/pluginregistration.Registration'
    const info = { type: 'CSIPlugin', name: DRIVER, endpoint: this.#endpoint }
    return {
      [`${service}/GetInfo`]: unary(Nothing, Registration, () => ({
        ...info,
        supported_versions: ['1.0.0'],
      })),
      [`${service}/NotifyRegistrationStatus`]: unary(Registered, Nothing, (said) => {
        this.#trouble = said.plugin_registered ? undefined : `the kubelet refuses it: ${said.error}`
        clearTimeout(this.#retry)
        if (!said.plugin_registered) this.#registerLater()
        return {}
      }),
    }
  }
}

async function listen(path: string, methods: Methods): Promise<AsyncDisposable> {
  const callers = new Set<Socket>()
  const server = createServer((socket) => {
    callers.add(socket.on('close', () => callers.delete(socket)))
    serveGrpc(socket, methods)
  })
  await mkdir(dirname(path), { recursive: true, mode: 0o700 })
  await rm(path, { force: true })
  await once(server.listen(path), 'listening')
  await chmod(path, 0o600)
  return {
    async [Symbol.asyncDispose]() {
      for (const socket of callers) socket.destroy()
      await server[Symbol.asyncDispose]()
    },
  }
}
