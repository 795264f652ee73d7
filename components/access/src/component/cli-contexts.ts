/** Implements the commands that save and choose logins on this machine. */
import { mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  ADDRESSES_MAX,
  codeOf,
  ConflictError,
  type Login,
  loginSchema,
  readAddresses,
  readContext,
  saveGivenAddresses,
  UsageError,
  writeStateFile,
} from '@mycelium/component'
import {
  type ActionContext,
  checkArgument,
  type CommandAction,
  contextFolderOf,
  contextsFolderOf,
  CURRENT_CONTEXT_FILE,
  currentContext,
  findNode,
  type NodeOptions,
  pathsOf,
  readToken,
  renderTable,
} from '@mycelium/component/cli'
import { ignoring } from '@mycelium/interface/errors'
import { runCommand } from './commands.ts'
import { decodeToken } from './tokens.ts'

interface LoginOptions {
  readonly name?: string
  readonly tokenFile?: string
  readonly address?: readonly string[]
}

const currentFileOf = (options: NodeOptions): string =>
  join(contextsFolderOf(options), CURRENT_CONTEXT_FILE)

export const login: CommandAction<LoginOptions> = async (options, context) => {
  const { element } = loginSchema.unwrap().shape.addresses
  const more = (options.address ?? []).map((address) => checkArgument(address, element))
  const source = { what: 'token', flag: '--token-file', file: options.tokenFile }
  const token = decodeToken((await readToken(source, context)).reveal())
  const addresses = [...more, ...token.addresses].slice(0, ADDRESSES_MAX)
  const name = options.name ?? token.network.match(/\w+/g)?.join('-') ?? 'remote'
  const folder = contextFolderOf(options, name)
  // A recursive mkdir returns nothing if the directory exists.
  if ((await mkdir(folder, { recursive: true, mode: 0o700 })) === undefined) {
    throw new ConflictError(`there is a context ${name} already`, {
      remedy: `give --name, or mycelium context remove ${name}`,
    })
  }
  const save = (secret: string): Promise<void> =>
    writeStateFile(
      join(folder, 'login.json'),
      JSON.stringify({ ...token, addresses, secret } satisfies Login),
    )
  const remote = { paths: pathsOf({ loginContext: name }), signal: context.signal }
  const { secret, ...holder } = await save(token.secret)
    .then(() => saveGivenAddresses(folder, more.slice(0, ADDRESSES_MAX)))
    .then(() => runCommand('access.login', {}, remote))
    .catch(async (error: unknown) => {
      await rm(folder, { recursive: true })
      throw error
    })
  if (secret !== undefined) await save(secret)
  const chosen = await choose(name, {}, context)
  const line = `You are ${holder.name} in ${token.network}: ${holder.grants.join(', ')}.`
  context.result('mycelium.access.login/1', { ...holder, context: name }, () => [line, chosen])
}

export const logout: CommandAction = async (options, context) => {
  const { loginContext: name } = options
  if (name === undefined) throw new UsageError('no context is in use: give --context')
  const ended = await runCommand('access.logout', {}, context).catch((error: unknown) => {
    // A key that is refused has been revoked already.
    if (codeOf(error) !== 'ERR_NODE_FORBIDDEN') throw error
  })
  if (ended?.delegations)
    context.note(`These delegations have ended: ${ended.delegations.join(', ')}.`)
  const line = await forget(name, options)
  context.result('mycelium.access.logout/1', { name }, () => [line])
}

export const use: CommandAction = async (options, context, [name = '']) => {
  const line = await choose(name, options, context)
  context.result('mycelium.context.use/1', { name }, () => [line])
}

export const remove: CommandAction = async (options, context, [name = '']) => {
  const line = await forget(name, options)
  context.result('mycelium.context.remove/1', { name }, () => [line])
}

/** Makes a context the current one. Returns a line that says where commands go now. */
async function choose(name: string, options: NodeOptions, context: ActionContext): Promise<string> {
  await readContext(contextFolderOf(options, name))
  await writeStateFile(currentFileOf(options), name)
  // It rejects if several dev networks run, and these take precedence too.
  const found = await findNode<NodeOptions>(options, context).catch(() => undefined)
  return found?.loginContext === name
    ? `Commands now use the context ${name}.`
    : `Commands here go to another node or context, unless you give --context ${name}.`
}

/** Removes a context. Returns a line that says so. */
async function forget(name: string, options: NodeOptions): Promise<string> {
  const folder = contextFolderOf(options, name)
  if (!(await namesOf(options)).includes(name)) throw new UsageError(`there is no context ${name}`)
  if ((await currentContext(options)) === name) await rm(currentFileOf(options))
  await rm(folder, { recursive: true })
  return `The context ${name} is removed.`
}

export const list: CommandAction = async (options, { result, typed }) => {
  const current = await currentContext(options)
  const reading = (await namesOf(options)).map(async (name) => {
    const folder = contextFolderOf(options, name)
    const saved = await readContext(folder).catch(() => undefined)
    const addresses = saved ? await readAddresses(folder, saved) : []
    return { name, network: saved?.network ?? '(damaged)', addresses, isCurrent: name === current }
  })
  const contexts = await Promise.all(reading)
  const rows = contexts.map(({ name, network, isCurrent }) => [
    isCurrent ? `${name} *` : name,
    network,
  ])
  const none = [typed('There are no contexts. To add one: mycelium login')]
  const lines = rows.length === 0 ? none : renderTable(['CONTEXT', 'NETWORK'], rows)
  result('mycelium.context.list/1', { contexts }, () => lines)
}

async function namesOf(options: NodeOptions): Promise<string[]> {
  const names = (await readdir(contextsFolderOf(options)).catch(ignoring('ENOENT'))) ?? []
  return names.filter((name) => !name.includes('.')).sort()
}
