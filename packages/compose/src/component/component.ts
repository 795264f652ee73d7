import {
  type Component,
  defineComponent,
  EXIT_NOT_READY,
  EXIT_USAGE,
  STATE_SERVICE,
} from '@mycelium/component'
import { commandEvents } from '@mycelium/component/core'
import { VMS_SERVICE } from '@mycelium/vms'
import * as z from 'zod'
import { addProjectCommands } from './cli/project-commands.ts'
import { addDataCommands } from './cli/data-commands.ts'
import { addDeploy } from './cli/deploy/command.ts'
import { addRun } from './cli/run/command.ts'
import { PROJECT_COMMANDS, PROJECTS_PREFIX } from './commands.ts'
import { PROJECTS_SERVICE } from './service.ts'
import { PROJECT_SETTINGS } from './settings.ts'

/** Runs Compose projects, each in a VM. It starts on every node once the network has a project. */
export const projectsComponent: Component = defineComponent({
  name: PROJECTS_SERVICE,
  needs: [STATE_SERVICE, VMS_SERVICE],
  records: PROJECTS_PREFIX,
  commands: PROJECT_COMMANDS,
  settings: PROJECT_SETTINGS,
  isWantedAtStart: ({ serialDevices }) => serialDevices.length > 0,
  cli: (program, act) => {
    for (const add of [addRun, addDeploy, addProjectCommands, addDataCommands]) add(program, act)
  },
  status: {
    fields: { projects: z.string().optional() },
    lines: ({ projects }: { readonly projects?: string }) =>
      projects === undefined ? [] : [['projects', projects]],
  },
  words: {
    history: commandEvents('project', {
      'project.restart': 'told to restart services',
      'project.stop': 'told to stop services',
      'project.start': 'told to start services',
      'project.remove': 'removed',
    }),
    exitCodes: {
      ERR_COMPOSE_DATA_REFUSED: EXIT_USAGE,
      ERR_COMPOSE_ENGINE_UNREACHABLE: EXIT_NOT_READY,
      ERR_COMPOSE_NO_EARLIER_VERSION: EXIT_USAGE,
      ERR_COMPOSE_NO_SERVICE: EXIT_USAGE,
      ERR_COMPOSE_PASSWORD_MISSING: EXIT_USAGE,
      ERR_COMPOSE_PROJECT_REFUSED: EXIT_USAGE,
    },
  },
  loadSecret: async () => [
    (await import('./secret.ts')).PROJECT_KEY,
    (await import('./git/secret.ts')).GIT_CREDENTIAL,
  ],
  loadNamespaced: async () => (await import('./namespaced.ts')).NAMESPACED_PROJECTS,
  load: async () => (await import('./running.ts')).createProjects,
})
