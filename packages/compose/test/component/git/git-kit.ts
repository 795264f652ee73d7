/** A project in a repository on a server of the test, for a node of a dev network. */
import { readFileSync } from 'node:fs'
import type { Accounts } from '@mycelium/access/component'
import type { Actor } from '@mycelium/component'
import {
  jsonCodec,
  NAMESPACES_PREFIX,
  namespaceStore,
  SignedRecordStore,
} from '@mycelium/component/records'
import type { AuditEntry, AuditSink } from '@mycelium/identity'
import { GitServer, missingGitTools } from '@mycelium/test-support/git-server'
import { missingSandbox } from '@mycelium/test-support/own-program'
import { onTestFinished } from 'vitest'
import * as z from 'zod'
import { NAMESPACED_PROJECTS } from '../../../src/component/namespaced.ts'
import { name, ProjectsKit } from '../projects-kit.ts'

export const CANNOT_FETCH: boolean = missingSandbox() || missingGitTools()
export const NEEDS = '(needs git, ssh, openssl, ip and user namespaces)'

/** Returns the files of a project whose one service has this image and these further lines. */
export function shopWith(image: string, ...lines: readonly string[]): Record<string, string> {
  const service = [`image: ${image}`, ...lines].map((line) => `    ${line}\n`).join('')
  return { 'compose.yaml': `services:\n  web:\n${service}volumes: {data: {}}\n` }
}

export const ANN: Actor = { name: 'ann', keyHash: 'laptop', namespace: 'default' }

export class GitKit extends ProjectsKit {
  readonly server: GitServer
  readonly audited: readonly AuditEntry[]

  private constructor(server: GitServer, isDev: boolean) {
    const audited: AuditEntry[] = []
    const audit = { append: (entry: AuditEntry) => void audited.push(entry) } as AuditSink
    const auditRefusal = (_: string, entry: AuditEntry): void => audit.append(entry)
    const declaredNamespaced = async () => [NAMESPACED_PROJECTS]
    super(undefined, { isDev, audit, auditRefusal, declaredNamespaced })
    this.audited = audited
    this.server = server
    onTestFinished(async () => {
      server[Symbol.dispose]()
      const all = { type: 'delete', range: { prefix: 'config/access/' } } as const
      await this.state.transact({ compare: [], success: [all] })
    })
  }

  static async start({ isDev = true } = {}): Promise<GitKit> {
    return new GitKit(await GitServer.start(), isDev)
  }

  /** The input for the repository by HTTPS. */
  get https() {
    const { httpsUrl: url, certificateFile } = this.server
    return { name, url, authorities: readFileSync(certificateFile, 'utf8') }
  }

  get ssh() {
    const { sshUrl: url, keyFile } = this.server
    return { name, url, credential: readFileSync(keyFile, 'utf8') }
  }

  /** Replaces the people or the keys of the network, and returns both. */
  async setAccounts(accounts: Partial<Accounts>): Promise<Accounts> {
    const store = new SignedRecordStore(this.deps, { codec: jsonCodec(z.looseObject({})) })
    let value = { version: 1, people: [], keys: [] } as Accounts
    const change = (now?: object) => ({ value: { ...(value = { ...value, ...now, ...accounts }) } })
    await store.update('config/access/accounts', change, {})
    return value
  }

  async setNamespace(namespace: string, { reachesLan }: { reachesLan: boolean }): Promise<void> {
    const value = { version: 1, name: namespace, quota: {}, reachesLan } as const
    await namespaceStore(this.deps).update(NAMESPACES_PREFIX + namespace, () => ({ value }), {})
  }
}
