/** The child process that reads a pasted project: `mycelium internal read-compose`. */
import { buffer, json } from 'node:stream/consumers'
import { EXIT_OK } from '@mycelium/component'
import { decodeYaml } from '@mycelium/component/yaml'
import { messageOf, toDo } from '@mycelium/interface/errors'
import type { HttpsRequest } from '../../core/https/plan-site.ts'
import type { HttpsSetting } from '../../core/model/site.ts'
import type { ProjectSource } from '../../core/model/project-source.ts'
import { type Remark, findingLine } from '../../core/model/outline.ts'
import type { KnownShare } from '../../core/model/share-mount.ts'
import { readPastedProject } from '../../read/read-project.ts'
import { findRegistrySettings } from '../find-registries.ts'

const FILE = 'compose.yaml'
/** The most characters of a refusal, which has a line for each error. */
export const REFUSAL_LENGTH_MAX = 8_192

export interface ReadRequest {
  readonly name: string
  readonly compose: string
  readonly env?: string | undefined
  readonly plainHttp?: readonly string[] | undefined
  readonly https?: HttpsRequest | undefined
  readonly setting?: HttpsSetting
  readonly shares: {
    readonly known: readonly KnownShare[]
    readonly paths: Readonly<Record<string, string>>
  }
  /** The command that runs Compose. */
  readonly command: readonly string[]
}

export type ReadResponse =
  | { readonly refusal: string }
  | {
      readonly source: ProjectSource
      readonly findings: readonly Remark[]
      /** The contents of the source's files in base64, by their hashes. */
      readonly contents: Readonly<Record<string, string>>
    }

/** Answers the request on standard input. A first empty line shows that the sandbox has started. */
export async function serveRead(): Promise<number> {
  process.stdout.write('\n')
  // SAFETY: only the daemon of the same program writes the request.
  const request = (await json(process.stdin)) as ReadRequest
  process.stdout.write(JSON.stringify(await respondTo(request)))
  return EXIT_OK
}

export async function respondTo(request: ReadRequest): Promise<ReadResponse> {
  const { name, plainHttp = [], shares, command } = request
  const text = decodeYaml(Buffer.from(request.compose))
  const env = request.env && decodeYaml(Buffer.from(request.env))
  const notes = [...findInvisible(text, FILE), ...findInvisible(env ?? '', '.env')]
  const warn = (message: string): void =>
    void notes.push({ file: '', severity: 'warning', message })
  try {
    const { source, findings, open } = await readPastedProject({
      name,
      inline: { text, file: FILE },
      pasted: { env, command },
      https: request.https,
      findHttps: async () => request.setting,
      findShares: async () => shares,
      findRegistries: (hosts) =>
        findRegistrySettings(hosts, { insecureRegistry: plainHttp }, { warn }),
    })
    const contents: Record<string, string> = {}
    for (const file of source.files.filter((one) => one.kind === 'file'))
      contents[file.sha256] = (await buffer(open(file))).toString('base64')
    return { source, findings: [...findings, ...notes], contents }
  } catch (error) {
    const reason = messageOf(error).slice(0, REFUSAL_LENGTH_MAX)
    return { refusal: [reason, ...notes.map(findingLine)].join(';\n') }
  }
}

/** Finds the first odd space that `decodeYaml` has kept, because it may belong to a value. */
function findInvisible(text: string, file: string): Remark[] {
  const index = text.split('\n').findIndex((line) => /^[^#]*[\u00a0\u200b\u202f\ufeff]/.test(line))
  const message = toDo('this line has a non-breaking or invisible space', 'type the line again')
  return index < 0 ? [] : [{ file, line: index + 1, severity: 'warning', message }]
}
