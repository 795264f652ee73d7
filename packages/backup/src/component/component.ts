/** Declares the components for snapshots and backups. Their implementations are loaded lazily. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import {
  codeOf,
  type Component,
  defineComponent,
  EXIT_CONFLICT,
  EXIT_NOT_READY,
  EXIT_USAGE,
} from '@mycelium/component'
import { PROJECTS_PREFIX, PROJECTS_SERVICE } from '@mycelium/compose/component'
import { PRIMARY_SERVICE } from '@mycelium/spores/component'
import { VOLUMES_SERVICE } from '@mycelium/storage/component'
import { VMS_SERVICE } from '@mycelium/vms'
import * as z from 'zod'
import type { BridgeRecovery } from './bridge-target.ts'
import { addBackupCommands } from './cli/commands.ts'
import { BACKUP_COMMANDS } from './commands.ts'
import { BACKUPS_PREFIX, IDENTITIES_PREFIX, RECOVERY_FILE, subjectOf } from './constants.ts'

const REMEDIES: Readonly<Record<string, string>> = {
  ERR_BACKUP_DAMAGED: 'choose an older backup with --at, and run mycelium backup check',
  ERR_BACKUP_NOT_FOUND: 'check the URL, and for a directory that its disk is mounted',
}

const backups = defineComponent({
  name: 'backups',
  needs: [PRIMARY_SERVICE, VOLUMES_SERVICE, VMS_SERVICE, PROJECTS_SERVICE],
  records: BACKUPS_PREFIX,
  isWantedAtStart: async (_, { dataFolder }) =>
    existsSync(join(dataFolder, 'components', 'backups', RECOVERY_FILE)),
  commands: BACKUP_COMMANDS,
  cli: addBackupCommands,
  status: {
    fields: { backups: z.string().optional() },
    lines: ({ backups: text }: { readonly backups?: string }) =>
      text === undefined ? [] : [['backups', text]],
  },
  words: {
    history: {
      'backup saved': ({ name = '' }) => ({
        type: 'backup.saved',
        subject: name,
        message: `A backup of ${subjectOf(name)} was saved.`,
      }),
      'backup failed': ({ name = '', error }) => ({
        type: 'backup.failed',
        subject: name,
        isTrouble: true,
        message: `The backup of ${subjectOf(name)} failed: ${error}.`,
      }),
    },
    exitCodes: {
      ERR_BACKUP_EXISTS: EXIT_CONFLICT,
      ERR_BACKUP_LOCKED: EXIT_CONFLICT,
      ERR_BACKUP_NO_PATH: EXIT_USAGE,
      ERR_BACKUP_NO_RESTIC: EXIT_NOT_READY,
      ERR_BACKUP_NOT_FOUND: EXIT_USAGE,
      ERR_BACKUP_PASSPHRASE: EXIT_USAGE,
      ERR_BACKUP_TARGET: EXIT_NOT_READY,
    },
    remedyOf: (error) => REMEDIES[codeOf(error)],
  },
  secretRecords: [BACKUPS_PREFIX, IDENTITIES_PREFIX],
  loadSecret: async () => {
    const { TARGET_SECRET, IDENTITY_SECRET } = await import('./secret.ts')
    return [TARGET_SECRET, IDENTITY_SECRET]
  },
  load: async () => (await import('./running.ts')).createBackups,
})

/** Runs while the network has a project, so that `status` can say that none is backed up. */
const advice = defineComponent({
  name: 'backup-advice',
  needs: [PRIMARY_SERVICE],
  records: PROJECTS_PREFIX,
  status: {
    fields: { backupAdvice: z.string().optional() },
    lines: ({ backupAdvice: text }: { readonly backupAdvice?: string }) =>
      text === undefined ? [] : [['backups', text]],
  },
  load: async () => (await import('./advice.ts')).createBackupAdvice,
})

/** The components that give a node snapshots and backups. List them after `projects`. */
export const backupComponents: readonly Component[] = [backups, advice]

/** Returns {@link backupComponents} with a `recover` that can also join a bridge. */
export function backupComponentsWith(joinBridge: BridgeRecovery): readonly Component[] {
  return [
    { ...backups, cli: (program, act) => addBackupCommands(program, act, joinBridge) },
    advice,
  ]
}
