<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.heliograph</groupId>
    <artifactId>heliograph</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>heliograph-daemon</artifactId>
  <packaging>pom</packaging>
  <name>Heliograph: distribution</name>
  <description>Assembles the modules core, failover and app into target/heliograph, and into a tarball.</description>

  <properties>
    <!-- The scripts that need only target/heliograph set this. -->
    <tarball.skip>false</tarball.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.heliograph</groupId>
      <artifactId>heliograph-app</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>generated-files</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <!-- the start script would also load the jars of an earlier build -->
                <delete quiet="true">
                  <fileset dir="${project.build.directory}/heliograph/lib" includes="heliograph-*.jar"/>
                </delete>
                <property name="share" value="${project.build.directory}/share"/>
                <mkdir dir="${share}/bash-completion/completions"/>
                <property name="main" value="io.heliograph.daemon.cli.Main"/>
                <!-- jars, not directories of classes: a manifest has the version -->
                <path id="packaged">
                  <restrict>
                    <path refid="maven.runtime.classpath"/>
                    <type type="file" xmlns="antlib:org.apache.tools.ant.types.resources.selectors"/>
                  </restrict>
                </path>
                <java classname="${main}" classpathref="packaged" fork="true" failonerror="true"
                      output="${share}/bash-completion/completions/heliograph" logError="true">
                  <jvmarg line="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"/>
                  <arg value="completion"/>
                  <arg value="bash"/>
                </java>
                <java sourcefile="src/build/DistributedLibrary.java" classpathref="packaged" fork="true" failonerror="true">
                  <jvmarg line="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"/>
                  <arg file="${project.build.directory}/lib"/>
                  <arg file="${info.picocli:picocli:jar}"/>
                  <arg file="${org.xerial:sqlite-jdbc:jar}"/>
                  <arg file="${org.bouncycastle:bcpkix-jdk18on:jar}"/>
                  <arg file="${org.bouncycastle:bcprov-jdk18on:jar}"/>
                  <arg file="${org.bouncycastle:bcutil-jdk18on:jar}"/>
                </java>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.cyclonedx</groupId>
        <artifactId>cyclonedx-maven-plugin</artifactId>
        <version>2.9.3</version>
        <executions>
          <execution>
            <id>bill-of-materials</id>
            <phase>package</phase>
            <goals>
              <goal>makeBom</goal>
            </goals>
            <configuration>
              <outputFormat>json</outputFormat>
              <outputDirectory>${project.build.directory}/doc</outputDirectory>
              <includeTestScope>false</includeTestScope>
              <includeProvidedScope>false</includeProvidedScope>
              <includeBomSerialNumber>false</includeBomSerialNumber>
              <skipAttach>true</skipAttach>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-assembly-plugin</artifactId>
        <executions>
          <execution>
            <id>distribution</id>
            <phase>package</phase>
            <goals>
              <goal>single</goal>
            </goals>
            <configuration>
              <descriptors>
                <descriptor>src/assembly/distribution.xml</descriptor>
              </descriptors>
              <finalName>heliograph</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
            </configuration>
          </execution>
          <execution>
            <id>tarball</id>
            <phase>package</phase>
            <goals>
              <goal>single</goal>
            </goals>
            <configuration>
              <skipAssembly>${tarball.skip}</skipAssembly>
              <descriptors>
                <descriptor>src/assembly/tarball.xml</descriptor>
              </descriptors>
              <finalName>heliograph-${project.version}</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
              <tarLongFileMode>gnu</tarLongFileMode>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- For releases only: Asciidoctor runs on JRuby, which is a large download and starts slowly. -->
    <profile>
      <id>man</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-antrun-plugin</artifactId>
            <dependencies>
              <dependency>
                <groupId>info.picocli</groupId>
                <artifactId>picocli-codegen</artifactId>
                <version>${picocli.version}</version>
              </dependency>
              <dependency>
                <groupId>org.asciidoctor</groupId>
                <artifactId>asciidoctorj</artifactId>
                <version>${asciidoctorj.version}</version>
              </dependency>
            </dependencies>
            <executions>
              <execution>
                <id>manual-pages</id>
                <phase>package</phase>
                <goals>
                  <goal>run</goal>
                </goals>
                <configuration>
                  <target>
                    <property name="work" value="${project.build.directory}/man"/>
                    <delete dir="${work}"/>
                    <mkdir dir="${work}/classes"/>
                    <path id="generator">
                      <pathelement location="${work}/classes"/>
                      <!-- jars, not directories of classes: a manifest has the version -->
                      <restrict>
                        <path refid="maven.runtime.classpath"/>
                        <type type="file" xmlns="antlib:org.apache.tools.ant.types.resources.selectors"/>
                      </restrict>
                      <path refid="maven.plugin.classpath"/>
                    </path>
                    <javac srcdir="src/man" destdir="${work}/classes" classpathref="generator" includeantruntime="false">
                      <compilerarg value="-proc:none"/>
                    </javac>
                    <java classname="io.heliograph.daemon.cli.ManPages" classpathref="generator" fork="true" failonerror="true">
                      <jvmarg line="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dfile.encoding=UTF-8"/>
                      <arg file="src/man/sections.adoc"/>
                      <arg file="${work}/asciidoc"/>
                      <arg file="${project.build.directory}/share/man/man1"/>
                    </java>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
