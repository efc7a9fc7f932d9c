// Runs the query for each connection string of the input, and prints one line for each.
const { Pool } = require("pg").native;

(async () => {
  for (const dsn of require("fs").readFileSync(0, "utf8").trim().split("\n")) {
    const pool = new Pool({ nativeConnectionString: dsn });
    const answer = pool.query({ text: process.argv[2], rowMode: "array" });
    console.log(await answer.then((result) => result.rows[0][0], (error) => JSON.stringify(error.message)));
    await pool.end();
  }
})();
