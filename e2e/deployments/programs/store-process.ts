/** A member of a store with a memory and a volume, or a client of the store. Each is a register. */
import { flushCompileCache } from 'node:module'
import { setTimeout } from 'node:timers/promises'
import { Serial } from '@mycelium/interface/serial'
import { replicate } from '@mycelium/ram'
import { connectStore, openStore, type Store, type StoreClient } from '@mycelium/spores'
import { openStorage, type Storage, type StorageVolume } from '@mycelium/storage'
import { serveProcedures } from '@mycelium/test-support/namespace-process'
import {
  applyToRegister,
  blockEventLoop,
  refusalOf,
  type RegisterCall,
  type RegisterOutput,
} from '@mycelium/test-support/register'

export type Library = 'spores' | 'ram' | 'storage'

export interface MemberInit {
  readonly address: string
  readonly members: readonly string[]
  readonly directory: string
  readonly libraries: readonly Library[]
  /** @default `directory` */
  readonly storageDirectory?: string
}

type Register = (call: RegisterCall) => Promise<RegisterOutput | undefined>

const SECRET = '3f9c1d7a5be2480c96d1e7b3a4c85f02'
const BLOCK_BYTES = 4_096
/** It is shorter than a blocked event loop lasts, so that leases end then. */
const TTL_MS = 5_000
const CALL_MS_MAX = 15_000
const REOPEN_MS = 200

const registers = new Map<Library, Register>()
const parts = new AsyncDisposableStack()
const closed = new AbortController()
let member: Store | undefined

function storeRegister(store: StoreClient): Register {
  return async ({ kind, value = '', expected }) => {
    if (kind === 'get') return (await store.get('register')) ?? null
    if (kind === 'cas') return await store.compareAndSwap('register', expected, value)
    await store.put('register', value)
    return true
  }
}

function applyToBlock(block: Uint8Array, call: RegisterCall): RegisterOutput {
  const text = Buffer.from(block.buffer, block.byteOffset, block.length)
  const { next, output } = applyToRegister(text.toString('latin1', 0, text.indexOf(0)), call)
  text.write(`${next}\0`, 'latin1')
  return output
}

async function memoryRegister(cluster: Store): Promise<Register> {
  const memory = await replicate({ cluster, name: 'register', bytes: 2 ** 20, ttlMs: TTL_MS })
  parts.use(memory)
  return async (call) => {
    if (memory.role !== 'primary') return undefined
    return await memory[call.kind === 'get' ? 'read' : 'update'](
      (draft) => applyToBlock(draft.view(Uint8Array, 0, BLOCK_BYTES), call),
      { signal: AbortSignal.timeout(CALL_MS_MAX) },
    )
  }
}

/** Every member competes for the volume, and opens it again when it has lost it. */
function volumeRegister(storage: Storage): Register {
  const { signal } = closed
  let volume: StorageVolume | undefined
  const compete = async (): Promise<void> => {
    for (; !signal.aborted; await setTimeout(REOPEN_MS)) {
      if (volume?.lost.aborted === false) continue
      const options = { create: { sizeBytes: 2 ** 20 }, ttlMs: TTL_MS, signal }
      volume = await storage.open('register', options).catch((error: Error) => {
        if (!signal.aborted) console.error(`the volume is not opened: ${error.message}`)
        return undefined
      })
    }
  }
  void compete()
  const serial = new Serial()
  return (call) =>
    serial.run(async () => {
      const own = volume
      if (own?.lost.aborted !== false) return undefined
      const block = await own.read(0, BLOCK_BYTES)
      const output = applyToBlock(block, call)
      if (output === true) await own.write(0, block, { fua: true })
      return output
    })
}

async function open(init: MemberInit): Promise<void> {
  const { address, members, directory, libraries, storageDirectory = directory } = init
  const listen = address.replace(/^.*:/, '0.0.0.0:')
  const cluster = parts.use(
    await openStore({ directory, listen, address, members, secret: SECRET }),
  )
  member = cluster
  registers.set('spores', storeRegister(cluster))
  if (libraries.includes('ram')) registers.set('ram', await memoryRegister(cluster))
  if (!libraries.includes('storage')) return
  const storage = parts.use(await openStorage({ directory: storageDirectory, cluster }))
  registers.set('storage', volumeRegister(storage))
}

const verbs = {
  open: (init: MemberInit) => refusalOf(open(init)),
  connect: async (members: readonly string[], token: string) => {
    const client = await connectStore({ members, token, signal: closed.signal })
    registers.set('spores', storeRegister(parts.use(client)))
  },
  createToken: async () => await member?.createToken(),
  ready: async () => await member?.ready(),
  status: () => Promise.resolve(member?.status().message),
  call: async (library: Library, call: RegisterCall) => await registers.get(library)?.(call),
  block: blockEventLoop,
  close: async () => {
    closed.abort()
    registers.clear()
    await parts.disposeAsync()
  },
}
export type StoreVerbs = typeof verbs

// A killed process writes no compile cache, so every container would compile all sources again.
flushCompileCache()
serveProcedures(verbs)
