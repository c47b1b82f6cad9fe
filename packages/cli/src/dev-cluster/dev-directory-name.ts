/** Default directory of `strata dev`, below the working directory. */
export const DEV_DIRECTORY_NAME = ".stratalog";
