import {
  type AddCommand,
  addNodeOptions,
  integer,
  lazyActions,
  plainCommands,
  yesOption,
} from '@mycelium/component/cli'
import { DNS_WAIT_SECONDS_MAX, HTTPS_COMMANDS } from './commands.ts'

/** Adds `mycelium domain` and `mycelium https`. */
export const addHttps: AddCommand = (program, act) => {
  const load = () => import('./cli-actions.ts')
  const run = lazyActions(act, load)
  const domain = program.command('domain').description('Give projects HTTPS names in your domain')
  const addToDomain = plainCommands(domain, act, HTTPS_COMMANDS)
  addToDomain('domain.show', {
    isDefault: true,
    schema: 'mycelium.domain/1',
    loadLines: async () => (await load()).domainLines,
  })
  const setting = domain
    .command('set')
    .description(HTTPS_COMMANDS['domain.set'].summary)
    .argument('<domain>', 'a domain that you own, such as example.org or home.example.org')
    .requiredOption('--dns <provider>', "its DNS provider, by acme.sh's name, such as cf")
    .requiredOption('--env-file <file>', "read the provider's credentials from this file")
    .option('--dns-alias <name>', 'put the proofs at this name, to which a CNAME leads')
    .option('--acme-server <url>', "directory of the CA (default: Let's Encrypt)")
    .option('--acme-ca <file>', 'trust this certificate for a private ACME server')
    .option(
      '--dns-wait <seconds>',
      'wait this long for DNS records (default: until public resolvers have them)',
      integer(1, DNS_WAIT_SECONDS_MAX),
    )
    .addOption(yesOption('do not ask at a terminal if this drops the alias'))
  addNodeOptions(setting).action(run('setDomain'))
  addToDomain('domain.remove', {
    alias: 'rm',
    sentence: () => 'The network has no domain.',
    lines: ({ stillUsedBy: users }) =>
      users.length > 0
        ? [`Deploy these again before their certificates expire: ${users.join(', ')}`]
        : [],
  })
  const https = program.command('https').description('List and renew the certificates of projects')
  const add = plainCommands(https, act, HTTPS_COMMANDS)
  const loadLines = async () => (await load()).certificateLines
  add('https.list', { isDefault: true, value: ({ certificates }) => ({ certificates }), loadLines })
  add('https.renew', {
    arguments: { name: ['<project>', 'project name'] },
    schema: 'mycelium.https.list/1',
    loadLines,
    isFailure: ({ certificates }) => certificates.some(({ problem }) => problem),
  })
  const ca = https.command('ca').description("Print the certificate of the network's CA")
  addNodeOptions(ca).action(run('printCa'))
}
