/** What `deploy` and `run` share. */
import { addNodeOptions, integer, type NodeOptions } from '@mycelium/component/cli'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { type Survival, SURVIVALS } from '../../core/read/survival-costs.ts'

export interface ProjectOptions extends NodeOptions {
  readonly plan?: true
  readonly name?: string
  readonly survive?: Survival
  readonly memory?: number | undefined
  readonly cpus?: number | undefined
  readonly disk?: number
  readonly backups?: number
  readonly ttl?: number
  readonly shared?: true
  readonly archive?: readonly string[]
  readonly login?: string
  readonly passwordFile?: string
  /** Undefined keeps what an earlier deploy allowed. */
  readonly plainHttp?: boolean
  readonly insecureRegistry?: readonly string[]
}

export function addProjectOptions(command: Command): Command {
  const survive = new Option('--survive <what>', 'the death of its machine; --plan tells the costs')
  return addNodeOptions(
    command
      .option('--plan', 'only tell what would be done, which model fits, and what is missing')
      .option('--name <name>', 'of the project (default: from its file, folder or image)')
      .addOption(survive.choices(SURVIVALS))
      .option(
        '--disk <size>',
        'for images, files and volumes, in MiB or as 40g',
        mebibytes(256, 4_194_304),
      )
      .option('--backups <count>', 'nodes that hold a copy and can go on with it', integer(0, 4))
      .option(
        '--ttl <ms>',
        'so long a host that is silent may count as alive',
        integer(500, 60_000),
      )
      .option('--shared', 'its ports are on the one address of the house that VMs share')
      .option('--archive <file>', 'images, as docker save writes them; may be repeated', repeated)
      .option('--login <user@registry>', 'to pull with (default: as docker login has kept it)')
      .option('--password-file <file>', 'of that log-in (default: it is asked for)')
      .option('--plain-http', 'pull from its registry without TLS; never from Docker Hub')
      .option(
        '--insecure-registry <host>',
        'the same for one of several; may be repeated',
        repeated,
      )
      .option('--no-plain-http', 'require TLS again where an earlier deploy did not'),
  )
}

export function repeated(value: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, value]
}

/** A parser of sizes with Docker's units. A bare number counts MiB. */
export function mebibytes(min: number, max: number): (text: string) => number {
  return (text) => {
    const [, digits, unit = 'm'] =
      /^(\d+(?:\.\d+(?=\D))?)(?:([bkmgt])i?b?)?$/.exec(text.toLowerCase()) ?? []
    const value = Math.ceil(Number(digits) * 1_024 ** ('bkmgt'.indexOf(unit) - 2))
    if (value >= min && value <= max) return value
    throw new InvalidArgumentError(`It must be ${min} to ${max} MiB, as 512, 512m or 2g.`)
  }
}
