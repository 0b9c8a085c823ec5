// Gives the simulator the real Lua runtime. Each thread of `npm run sim` imports this module.
import { LuaScripts } from '#libs/adapters/scripts-lua';
import { useScripts } from '#libs/testing/simulator';

useScripts(new LuaScripts());
