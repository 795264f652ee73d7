/** Snapshots and backups as node components. They need the optional peer dependencies. */
export { BACKUP_COMMANDS, type BackupOverview } from './commands.ts'
export { backupComponents } from './component.ts'
