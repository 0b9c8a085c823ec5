// The disk port over the local file system.

export { FilesDisk, type FileSystemCalls } from './files-disk.js';
export { syncFolder } from './folder-sync.js';
export { FolderVolume } from './folder-volume.js';
export { FrozenFolder } from './frozen-folder.js';
