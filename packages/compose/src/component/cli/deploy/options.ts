/** The options that `deploy` and `run` share, and the type of those of `deploy`. */
import {
  addNodeOptions,
  addRuleOptions,
  integer,
  mebibytes,
  milliseconds,
  type NodeOptions,
  RenamedOption,
  repeated,
} from '@mycelium/component/cli'
import type { PlacementRules } from '@mycelium/component/core'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { type Survival, SURVIVALS } from '../../../core/model/survival-costs.ts'
import { SHARE_NAME } from '../../schemas/share-name.ts'

export interface ProjectOptions extends NodeOptions, PlacementRules {
  readonly plan?: true
  readonly yes?: true
  readonly name?: string
  readonly namespace?: string
  readonly survive?: Survival
  readonly memory?: number | undefined
  readonly cpus?: number | undefined
  readonly disk?: number
  readonly backups?: number
  readonly ttl?: number
  readonly maxDelay?: number
  readonly start?: boolean
  readonly https?: readonly string[] | false
  readonly public?: boolean
  readonly shared?: boolean
  readonly lanDevice?: boolean
  readonly share?: Readonly<Record<string, string>>
  readonly archive?: readonly string[]
  readonly import?: readonly string[]
  readonly login?: string
  readonly passwordFile?: string
  /** Undefined keeps what an earlier deploy allowed. */
  readonly plainHttp?: boolean
  readonly insecureRegistry?: readonly string[]
}

export interface DeployOptions extends ProjectOptions {
  readonly file?: readonly string[]
  readonly profile?: readonly string[]
  readonly envFile?: readonly string[]
  readonly image?: string
  readonly replace?: true
  readonly network: boolean
  readonly listen?: string
  readonly git?: string
  readonly ref?: string
  readonly path?: string
  readonly follow?: true
  readonly gitKey?: string
  readonly gitTokenFile?: string
  readonly gitHostKey?: string
}

/** Commander's heading for options without a group, which the help lists first. */
export const GENERAL_OPTIONS = 'Options:'

export function addProjectOptions(command: Command): Command {
  command
    .option(
      '--plan',
      'show the plan, the suitable --survive mode and what is missing; change nothing',
    )
    .option('--name <name>', 'project name (default: derived from the file, directory or image)')
    .option('--namespace <name>', 'create the project in this namespace')
  addFailoverOptions(command.optionsGroup('Failover options:'))
  addPublishingOptions(command.optionsGroup('Publishing options:'))
  addDataOptions(command.optionsGroup('Data options:'))
  addImageOptions(command.optionsGroup('Image options:'))
  addRuleOptions(command.optionsGroup('Placement options:'))
  return addNodeOptions(command.optionsGroup(GENERAL_OPTIONS))
}

function addFailoverOptions(command: Command): void {
  const survive = new Option(
    '--survive <what>',
    'what survives a host failure; --plan shows the cost of each mode',
  )
  command
    .addOption(survive.choices(SURVIVALS))
    .addOption(
      new RenamedOption('--standbys <count>', 'number of standby nodes that can take over', {
        formerFlag: '--backups',
      }).argParser(integer(0, 4)),
    )
    .option(
      '--ttl <ms>',
      'lease duration: how long a hung host process counts as alive',
      integer(500, 60_000),
    )
    .option(
      '--max-delay <time>',
      'target for how long responses wait for standbys, as 500ms or 2s; auto is 250ms on a LAN',
      milliseconds(50, 60_000),
    )
}

function addPublishingOptions(command: Command): void {
  command
    .option(
      '--https <route>',
      'serve [NAME][/PATH]=SERVICE:PORT or SERVICE:PORT by HTTPS, or auto (repeatable)',
      (text, earlier: ProjectOptions['https']) => [...(earlier || []), text],
    )
    .option('--no-https', 'serve nothing by HTTPS')
    .option('--public', 'let the HTTPS names answer the Internet')
    .option('--no-public', 'let them answer only private addresses again')
    .option('--shared', 'publish ports on the LAN address that VMs share')
    .option('--no-shared', 'give the project its own LAN address again')
    .option('--lan-device', 'put the guest on the LAN by a second card, with multicast and IPv6')
    .option('--no-lan-device', 'remove that card again')
}

function addDataOptions(command: Command): void {
  command
    .option(
      '--disk <size>',
      'disk size for images, files and volumes, in MiB or with a unit (40g); it can grow',
      mebibytes(256, 4_194_304),
    )
    .option(
      '--share <path=name>',
      'mount this share in place of a host path and the paths below it (repeatable)',
      sharePath,
    )
    .option(
      '--import <path>',
      'copy a mounted path outside the project into the guest, once (repeatable)',
      repeated,
    )
    .option('--no-start', 'create the services without starting them, to copy data in first')
}

function addImageOptions(command: Command): void {
  command
    .option('--archive <file>', 'load images from a docker save archive (repeatable)', repeated)
    .option(
      '--login <user@registry>',
      'registry user for pulls (default: credentials from docker login)',
    )
    .option('--password-file <file>', 'read the registry password from this file (default: prompt)')
    .option('--plain-http', 'pull from the registry without TLS; never applies to Docker Hub')
    .option(
      '--insecure-registry <host>',
      'pull from this registry without TLS (repeatable)',
      repeated,
    )
    .option('--no-plain-http', 'require TLS again after an earlier deploy turned it off')
}

function sharePath(text: string, earlier: ProjectOptions['share']): Record<string, string> {
  const [, path, name = ''] = /^(.+)=(.*)$/.exec(text) ?? []
  if (path !== undefined && (name === '' || SHARE_NAME.test(name)))
    return { ...earlier, [path]: name }
  throw new InvalidArgumentError('It must be a host path and a share, as /mnt/media=media.')
}
