@echo off
rem Starts the dengine command on Windows with Java 25 or newer. It is the counterpart of bin/dengine, but never builds.
rem
rem   DENGINE_JAVA_HOME  the Java to use; by default JAVA_HOME, the java on the PATH, or one in the usual directories
rem   DENGINE_OPTS       additional JVM options
rem
rem Exit code 78: there is no Java that is new enough. 69: the project is not built. All others come from the command.
setlocal DisableDelayedExpansion
set "DENGINE_COMMAND=%~0"
rem The command would take this variable to mean that its output is a terminal, and shorten lists.
set "COLUMNS="
set "_root=%~dp0.."
set "_required=25"

set "_java="
if defined DENGINE_JAVA_HOME goto chosen_java
if defined JAVA_HOME call :try_java "%JAVA_HOME%"
for %%j in (java.exe) do set "_on_path=%%~$PATH:j"
if defined _on_path call :try_java "%_on_path%\..\.."
for %%v in ("Eclipse Adoptium" Java Microsoft Zulu "Amazon Corretto" BellSoft) do call :try_all "%ProgramFiles%\%%~v"
call :try_all "%USERPROFILE%\.jdks"
if defined _java goto find_jar
echo dengine: needs Java %_required% or newer and found none. Install one, or set DENGINE_JAVA_HOME to its directory. 1>&2
exit /b 78

:chosen_java
call :try_java "%DENGINE_JAVA_HOME%"
if defined _java goto find_jar
echo dengine: DENGINE_JAVA_HOME does not contain Java %_required% or newer. Set it to a directory that does, or unset it. 1>&2
exit /b 78

:find_jar
set "_jar=%_root%\dengine.jar"
if exist "%_jar%" goto find_command
call :try_build "%_root%\node\cli\target"
if exist "%_jar%" goto find_command
echo dengine: not built yet. Run: mvn -DskipTests -pl node/cli -am package 1>&2
exit /b 69

rem The command is the first word that is not an option. bin/dengine explains the flags.
:find_command
set "_word=%~1"
if not defined _word set "_word=help"
shift
if "%_word:~0,1%"=="-" goto find_command
set "_node=-XX:G1HeapRegionSize=4m -XX:+ExitOnOutOfMemoryError -Dio.netty.leakDetection.level=disabled"
if defined NUMBER_OF_PROCESSORS if 1%NUMBER_OF_PROCESSORS% LEQ 14 set "_node=%_node% -XX:FreqInlineSize=50 -XX:InlineSmallCode=500"
rem No collector is chosen here, because Java does not start if the user has chosen another one.
set "_tuning=-XX:TieredStopAtLevel=1"
if "%_word%"=="server" set "_tuning=%_node%"
if "%_word%"=="dev" set "_tuning=%_node%"
for %%c in (bench snapshot log recover import export scan) do if "%_word%"=="%%c" set "_tuning="

"%_java%" --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -XX:+UseCompactObjectHeaders -XX:+UnlockDiagnosticVMOptions -XX:-ReduceAllocationMerges %_tuning% %DENGINE_OPTS% -cp "%_jar%" dengine.cli.Main %*
exit /b %ERRORLEVEL%

:try_all
if not exist "%~1" exit /b
pushd "%~1"
for /d %%h in (*) do call :try_java "%~1\%%~h"
popd
exit /b

rem Reads the version from the JDK's `release` file, which is faster than starting the JDK.
:try_java
if defined _java exit /b
if not exist "%~f1\bin\java.exe" exit /b
if not exist "%~f1\release" exit /b
set "_version=0"
for /f "usebackq tokens=1,2 delims==" %%a in ("%~f1\release") do if "%%a"=="JAVA_VERSION" set "_version=%%~b"
for /f "delims=.-+" %%a in ("%_version%") do set "_version=%%a"
if %_version% GEQ %_required% set "_java=%~f1\bin\java.exe"
exit /b

:try_build
if not exist "%~1\lib" exit /b
pushd "%~1"
for %%j in (dengine-cli-*.jar) do call :try_jar "%~1\%%~j"
popd
exit /b

:try_jar
set "_name=%~n1"
if not "%_name:~-8%"=="-sources" if not "%_name:~-8%"=="-javadoc" set "_jar=%~1"
exit /b
