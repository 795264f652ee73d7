/** A member of a BFT group whose state is a register. The tests of deployments run it. */
import { flushCompileCache } from 'node:module'
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import { tcp } from '@libp2p/tcp'
import { tls } from '@libp2p/tls'
import { yamux } from '@libp2p/yamux'
import { serveProcedures } from '@mycelium/test-support/namespace-process'
import {
  applyToRegister,
  blockEventLoop,
  refusalOf,
  type RegisterCall,
  type RegisterOutput,
} from '@mycelium/test-support/register'
import { createLibp2p } from 'libp2p'
import { consensus } from '../../src/index.ts'

export interface MemberInit {
  readonly index: number
  /** The IP addresses of all members. */
  readonly hosts: readonly string[]
  readonly directory: string
}

interface Member {
  ready(): Promise<void>
  call(call: RegisterCall): Promise<RegisterOutput>
}

export type RegisterVerbs = {
  open(init: MemberInit): Promise<string | undefined>
  ready(): Promise<void>
  call(call: RegisterCall): Promise<RegisterOutput | undefined>
  block(ms: number): Promise<void>
}

const CALL_MS_MAX = 15_000

let member: Member | undefined

async function open({ index, hosts, directory }: MemberInit): Promise<void> {
  const keys = await Promise.all(
    hosts.map((_, at) => generateKeyPairFromSeed('Ed25519', new Uint8Array(32).fill(at + 1))),
  )
  const register = consensus({
    directory,
    members: keys.map((key, at) => `/ip4/${hosts[at]}/tcp/7000/p2p/${key.publicKey.toString()}`),
    initial: { held: '' },
    apply: (state, call: RegisterCall) => {
      const { next, output } = applyToRegister(state.held, call)
      state.held = next
      return output
    },
  })
  const { services } = await createLibp2p({
    ...(keys[index] && { privateKey: keys[index] }),
    addresses: { listen: ['/ip4/0.0.0.0/tcp/7000'] },
    transports: [tcp()],
    connectionEncrypters: [tls()],
    streamMuxers: [yamux()],
    services: { register },
  })
  member = {
    ready: () => services.register.ready(),
    call: async (call) => {
      const signal = AbortSignal.timeout(CALL_MS_MAX)
      return (await services.register.submit(call, { signal })).result
    },
  }
}

// A killed process writes no compile cache, so every container would compile all sources again.
flushCompileCache()
serveProcedures({
  open: (init) => refusalOf(open(init)),
  ready: async () => await member?.ready(),
  call: async (call) => await member?.call(call),
  block: blockEventLoop,
} satisfies RegisterVerbs)
