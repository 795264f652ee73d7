/** Deploys from a git repository, which the node fetches. */
import { UsageError } from '@mycelium/component'
import {
  checkArgument,
  type CommandContext,
  pathsOf,
  readBounded,
  readPassword,
} from '@mycelium/component/cli'
import { decodeYaml } from '@mycelium/component/yaml'
import { vmName } from '@mycelium/lan'
import {
  defaultNameOf,
  parseRepositoryUrl,
  type RepositoryAddress,
} from '../../../core/git/address.ts'
import { TEXT_BYTES_MAX } from '../../../read/stage.ts'
import { callProject } from '../../client.ts'
import { AUTHORITIES_LENGTH_MAX, hostKey as fingerprint } from '../../schemas/git.ts'
import type { DeployOptions } from './options.ts'
import { httpsWishOf } from './https.ts'
import { warningLine } from './lines.ts'
import { namedLogin, readNamedPassword } from './logins.ts'
import { type Order, wishesOf } from './project.ts'
import {
  CERTS_DIRECTORY,
  readExtraAuthorities,
  readRegistryAuthorities,
} from '../../find-registries.ts'
import { confirmAndDeploy } from './text.ts'

export async function deployGit(
  { url, consent, isConfirmed }: Omit<Order, 'reading'> & { readonly url: string },
  options: DeployOptions,
  context: CommandContext,
): Promise<number> {
  checkOptions(options)
  const address = parseRepositoryUrl(url)
  if (typeof address === 'string') throw new UsageError(`--git: ${address}`)
  const { ref, path, follow, namespace, insecureRegistry = [] } = options
  const name = checkArgument(options.name ?? defaultNameOf(address, path), vmName)
  const login = namedLogin(options)
  const warn = (line: string): void => context.note(warningLine(line))
  const input = {
    ...{ name, namespace, url, ref, path, follow, isConfirmed },
    profiles: options.profile && [...options.profile],
    hostKey: options.gitHostKey && checkArgument(options.gitHostKey, fingerprint),
    credential: await readCredential(address, options, context),
    authorities: await readAuthorities(warn),
    registryAuthorities: await readRegistryAuthorities({ directory: CERTS_DIRECTORY, warn }),
    env: await readEnv(options),
    login: login && { ...login, password: await readNamedPassword(options, context) },
    sharePaths: options.share,
    wishes: wishesOf(options),
    https: httpsWishOf(options),
    plainHttp: [...insecureRegistry],
  }
  const call = { paths: pathsOf(options), signal: context.signal, onProgress: context.progress }
  const { commit, hostKey, ...planned } = await callProject('project.plan-git', input, call)
  const deploy = () => callProject('project.deploy-git', { ...input, commit, hostKey }, call)
  const plan = { ...planned, facts: { name, commit } }
  return await confirmAndDeploy({ plan, consent, isConfirmed, deploy }, options, context)
}

function checkOptions(options: DeployOptions): void {
  if (options.plainHttp)
    throw new UsageError('--plain-http is not for --git', {
      remedy: 'give --insecure-registry HOST',
    })
  const [flag] =
    Object.entries({
      '--archive': options.archive,
      '--import': options.import,
      '--no-plain-http': options.plainHttp === false,
      '--no-start': options.start === false,
      '--listen': options.listen,
      '--image': options.image,
      '--replace': options.replace,
      '--no-network': !options.network,
    }).find(([, isGiven]) => isGiven) ?? []
  if (flag)
    throw new UsageError(`${flag} is not for --git`, {
      remedy: 'leave it out, or deploy from a clone',
    })
}

async function readCredential(
  { protocol }: RepositoryAddress,
  { gitKey, gitTokenFile }: DeployOptions,
  { signal }: CommandContext,
): Promise<string | undefined> {
  const [init, isOtherGiven] =
    protocol === 'ssh'
      ? [{ what: 'deploy key', flag: '--git-key', file: gitKey }, gitTokenFile !== undefined]
      : [{ what: 'token', flag: '--git-token-file', file: gitTokenFile }, gitKey !== undefined]
  if (isOtherGiven)
    throw new UsageError(`this URL takes a ${init.what}`, { remedy: `give ${init.flag}` })
  if (init.file === undefined) return undefined
  const text = (await readPassword(init, { signal })).reveal()
  if (protocol === 'ssh' && !text.includes('PRIVATE KEY-----'))
    throw new UsageError('--git-key must be a private key. The git server gets the .pub file')
  return text
}

async function readAuthorities(warn: (line: string) => void): Promise<string | undefined> {
  const extraFile = process.env['NODE_EXTRA_CA_CERTS']
  const [text] = Object.values(await readExtraAuthorities({ extraFile, warn }))
  if (text === undefined || text.length <= AUTHORITIES_LENGTH_MAX) return text
  warn(`NODE_EXTRA_CA_CERTS is left out: its own CAs have over ${AUTHORITIES_LENGTH_MAX} bytes`)
  return undefined
}

/** Joins the env files. Within one file too, a later line wins. */
async function readEnv({ envFile }: DeployOptions): Promise<string | undefined> {
  if (envFile === undefined) return undefined
  const texts: string[] = []
  for (const file of envFile)
    texts.push(decodeYaml(await readBounded({ file, what: '.env', bytesMax: TEXT_BYTES_MAX })))
  return texts.join('\n')
}
