// `check` compiles and runs this file against the installed tarball. It fails to compile without a CommonJS build.
import { Client } from "tallyring";

void new Client().close();
