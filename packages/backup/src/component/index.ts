/** Snapshots and backups as node components. They need the optional peer dependencies. */
export type { BridgeRecovery, RecoveryTunnel, StoreTunnel } from './bridge-target.ts'
export { BACKUP_COMMANDS, type BackupOverview, type StoreUsage } from './commands.ts'
export { backupComponents, backupComponentsWith } from './component.ts'
