/** Starts the stores that the benchmark `store` compares. A stack stops them. */
import { randomBytes } from 'node:crypto'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { connectStore, type StoreClient } from '@mycelium/spores'
import { freePorts, MemberProcess } from '@mycelium/test-support/member-process'
import { root } from '@mycelium/test-support/system'
import { Etcd3 } from 'etcd3'
import type { Member } from '../primary/contender.ts'
import { findEtcd } from '../primary/etcd-program.ts'
import { createEtcdContender } from '../primary/etcd.ts'

const MEMBERS = 3

/** A member runs built JavaScript only, because stripping types would add to its memory. */
const MEMBER_PROGRAM = `
import { readFileSync, writeFileSync } from 'node:fs'
const [library, file] = process.argv.slice(1)
const { openStore } = await import(library)
const store = await openStore(JSON.parse(readFileSync(file, 'utf8')))
await store.ready({ voters: ${MEMBERS} })
writeFileSync(file + '.ready', JSON.stringify({ token: await store.createToken?.() }))`

async function createFolder(stack: AsyncDisposableStack): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-bench-'))
  stack.defer(() => rm(folder, { recursive: true }))
  return folder
}

interface Members {
  readonly members: readonly Member[]
  readonly addresses: readonly string[]
  /** It is undefined for a release without clients. */
  readonly token: string | undefined
}

/** Starts the members of a store from a built checkout, and waits until all vote. */
export async function startMembers(
  stack: AsyncDisposableStack,
  checkout: string,
): Promise<Members> {
  const folder = await createFolder(stack)
  const library = pathToFileURL(join(checkout, 'packages/spores/dist/index.js')).href
  const addresses = (await freePorts(MEMBERS)).map((port) => `127.0.0.1:${port}`)
  const secret = randomBytes(16).toString('hex')
  const started = addresses.map(async (listen, index) => {
    const [directory, file] = [join(folder, `${index}`), join(folder, `${index}.json`)]
    await writeFile(file, JSON.stringify({ directory, listen, members: addresses, secret }))
    const command = [process.execPath, '--input-type=module', '-e', MEMBER_PROGRAM, library, file]
    const member = new MemberProcess(command, `${file}.log`)
    stack.defer(() => member.kill())
    const read = async () => JSON.parse(await readFile(`${file}.ready`, 'utf8')) as Partial<Members>
    await member.untilReady(read)
    return { member, token: (await read()).token }
  })
  const all = await Promise.all(started)
  return { members: all.map(({ member }) => member), addresses, token: all[0]?.token }
}

export async function startStore(
  stack: AsyncDisposableStack,
): Promise<{ readonly members: readonly Member[]; readonly client: StoreClient }> {
  const { members, addresses, token } = await startMembers(stack, root)
  return { members, client: stack.use(await connectStore({ members: addresses, token })) }
}

interface Etcd {
  readonly name: string
  readonly members: readonly Member[]
  put(key: string, value: Buffer): Promise<unknown>
}

/** Starts etcd. Its client is given the leader, as ours finds it, so that no put is forwarded. */
export async function startEtcd(stack: AsyncDisposableStack): Promise<Etcd> {
  const etcd = await createEtcdContender(findEtcd(), await createFolder(stack))
  stack.defer(() => etcd.stop())
  await etcd.start()
  const { name, clientConfig } = etcd
  const members = etcd.members()
  const endpoints = 'endpoints' in clientConfig ? clientConfig.endpoints : []
  const client = new Etcd3({ hosts: `http://${endpoints[members.indexOf(await etcd.leader())]}` })
  stack.defer(() => client.close())
  return { name, members, put: (key, value) => client.put(key).value(value).exec() }
}
