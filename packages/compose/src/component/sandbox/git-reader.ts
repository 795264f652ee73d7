/** The child process that fetches and reads a project: `mycelium internal read-repository`. */
import { on, once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { codeOf, EXIT_OK, NotReadyError, UsageError } from '@mycelium/component'
import { decodeYaml } from '@mycelium/component/yaml'
import { type Advised, advisedOf, messageOf } from '@mycelium/interface/errors'
import { RESPONSE_BYTES_MAX } from '../../constants.ts'
import type { OpenContent, ProjectLogin, ProjectSource } from '../../core/model/project-source.ts'
import type { Remark } from '../../core/model/outline.ts'
import { GIVEN_ENV, readCheckout } from '../../read/checkout.ts'
import type { ReadProject } from '../../read/read-project.ts'
import { findRegistrySettings } from '../find-registries.ts'
import { ContentServer } from '../content-server.ts'
import type { DaemonMessage } from '../messages.ts'
import { type ReadRequest, REFUSAL_LENGTH_MAX } from './text-reader.ts'
import { GitClient, type GitInit } from './git-client.ts'
import { ROOT, TREE } from './git-sandbox.ts'
import { confineTree, findLacks } from './git-tree.ts'

/** What a response may have beyond its limit for each listed file, on average. */
const LISTED_FILE_BYTES = 512

export interface GitRequest extends Omit<GitInit, 'relayPort'>, Omit<ReadRequest, 'compose'> {
  /** True only asks for the commit of the ref. */
  readonly isOnlyResolved?: boolean
  /** The commit to fetch, if the ref has moved on from it. */
  readonly commit?: string | undefined
  readonly login?: ProjectLogin | undefined
  readonly sharePaths?: Readonly<Record<string, string>> | undefined
}

export type GitResponse =
  /** Nothing is known of the commit, and another attempt may succeed. */
  | { readonly failure: Advised }
  | ({ readonly commit: string; readonly hostKey: string | undefined } & (
      | { readonly refusal?: string }
      | { readonly source: ProjectSource; readonly findings: readonly Remark[] }
    ))

/**
 * Gives the daemon a listener to relay, answers its request, and then serves the contents of the
 * project's files until it is killed.
 */
export async function serveRepository(): Promise<number> {
  // The modes of the files must not depend on the node.
  process.umask(0o022)
  const messages = on(process, 'message', { close: ['disconnect'] })
  const send = (message: object, server?: Server): Promise<unknown> =>
    new Promise((resolve) => process.send?.(message, server, {}, resolve))
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port: relayPort } = server.address() as AddressInfo
  await send({}, server)
  // SAFETY: only the daemon of the same program sends messages.
  const [request] = (await messages.next()).value as [GitRequest]
  // The request shows that the daemon has the listener.
  server.close()
  const { open, ...response } = await respondTo({ ...request, relayPort })
  await send(response)
  await using contents = open && new ContentServer(open)
  for await (const [message] of messages) {
    const answer = await contents?.answer(message as DaemonMessage)
    if (answer) await send(answer)
  }
  return EXIT_OK
}

async function respondTo(
  request: GitRequest & GitInit,
): Promise<GitResponse & { readonly open?: OpenContent }> {
  let [commit, hostKey]: (string | undefined)[] = []
  try {
    const git = await GitClient.open(request)
    const ref = await git.resolve()
    ;[commit, hostKey] = [request.commit ?? ref.commit, git.hostKey]
    if (request.isOnlyResolved) return { commit, hostKey }
    // Not every server lets a client ask for a commit by its id.
    await git.checkOut({ name: commit === ref.commit ? ref.name : commit, commit })
    return { commit, hostKey: git.hostKey, ...(await read(request)) }
  } catch (error) {
    const message = inRepository(messageOf(error)).slice(0, REFUSAL_LENGTH_MAX)
    if (commit && codeOf(error) !== NotReadyError.kind.code)
      return { commit, hostKey, refusal: message }
    return { failure: { ...advisedOf(error), message } }
  }
}

async function read(request: GitRequest): Promise<ReadProject> {
  const { name, repository, env, login, plainHttp = [], command } = request
  const { path = '.', profiles, authorities, registryAuthorities = [] } = repository
  const notes: Remark[] = []
  const warn = (message: string): void =>
    void notes.push({ file: '', severity: 'warning', message })
  await confineTree(request.limits)
  for (const lack of await findLacks()) warn(lack)
  const [extraFile, envFile] = [`${ROOT}/given/ca.pem`, `${ROOT}/given/${GIVEN_ENV}`]
  await mkdir(`${ROOT}/given`)
  await writeFile(extraFile, authorities ?? '')
  await writeFile(envFile, env ?? '')
  const directory = `${ROOT}/given/certs.d`
  for (const [registry, text] of registryAuthorities) {
    await mkdir(`${directory}/${registry}`, { recursive: true })
    await writeFile(`${directory}/${registry}/ca.crt`, text)
  }
  const project = await readCheckout({
    ...{ name, path, profiles, checkout: { root: TREE, command }, decode: decodeYaml },
    envFiles: env === undefined ? undefined : [envFile],
    https: request.https,
    findHttps: async () => request.setting,
    sharePaths: request.sharePaths,
    findShares: async () => request.shares,
    findLogin: async ({ registry }) => (registry === login?.registry ? login : undefined),
    findRegistries: (hosts) =>
      findRegistrySettings(
        hosts,
        { insecureRegistry: plainHttp },
        { warn, directory, extraFile: authorities && extraFile },
      ),
  })
  const findings = project.findings.map((one) => ({ ...one, message: inRepository(one.message) }))
  const bytesMax = RESPONSE_BYTES_MAX + project.source.files.length * LISTED_FILE_BYTES
  if (Buffer.byteLength(JSON.stringify([project.source, findings])) > bytesMax) {
    throw new UsageError(
      `the project is too large: a node takes ${bytesMax} bytes for its services and the names ` +
        'of its files',
      { remedy: 'deploy from a clone' },
    )
  }
  return { ...project, findings: [...findings, ...notes] }
}

function inRepository(message: string): string {
  return message.replaceAll(`${TREE}/`, '').replaceAll(TREE, 'the repository')
}
