import { defineHelpCommand } from '../table/define-help-command.js';

/** ACL HELP */
export const aclHelp = defineHelpCommand({ id: 178, container: 'acl', group: 'server', since: '6.0.0' }, [
  'CAT [<category>]',
  '    Return the categories of commands, or the commands of one.',
  'DELUSER <username> [<username> ...]',
  '    Remove users that were made at run time, and close their connections.',
  'GETUSER <username>',
  '    Return whether a user may log in, and the hashes of the passwords.',
  'LIST',
  '    Return all users with their rules.',
  'SETUSER <username> [<rule> ...]',
  '    Make a user or change one, for every gateway. Rules: on, off, nopass, resetpass, reset, ><password>,',
  '    <<password>, #<hash>, !<hash>. Users may use all commands, keys and channels.',
  'USERS',
  '    Return the names of all users.',
  'WHOAMI',
  '    Return the name of the user of this connection.',
]);
